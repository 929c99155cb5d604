internal import ChatModel
internal import NIOCore
internal import NIOPosix
internal import Platform

/// The parts of a ``ChatClient`` that exist before it has signed in, made from checked arguments.
struct Entrance {
    /// A frozen node is left after this time and two ticks of the ``Watchdog`` at most. It is well
    /// above an election, during which a healthy node may be slow to answer.
    private static let patience = Duration.seconds(4)

    /// How the socket of a ``ChatClient`` behaves.
    static var options: ClientOptions {
        var options = ClientOptions()
        options.isBinary = true
        options.patience = patience
        options.followsAll = true
        return options
    }

    let addresses: [ServerAddress]
    let trust: ServerTrust
    let store: (any OutboxStore)?
    let router: NodeRouter
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let random = SystemRandom()
    let news = AsyncStream.makeStream(
        of: NodeScout.News.self, bufferingPolicy: .bufferingNewest(64))

    init(urls: [String], authority: String?, store: (any OutboxStore)?) throws(ChatError) {
        guard !urls.isEmpty else { throw Self.refusal("urls", "names no server") }
        addresses = try urls.map { url throws(ChatError) in
            guard let address = ServerAddress(url) else {
                throw Self.refusal("url", "is not https://HOST[:PORT][/PATH]")
            }
            return address
        }.withoutRepeats
        do {
            trust = try authority.map { try ServerTrust(authorityFile: $0) } ?? .system
        } catch {
            throw Self.refusal("authority", "is no PEM file of certificates")
        }
        self.store = store
        router = NodeRouter(
            addresses, trust: trust, patience: Self.patience, on: loop, random: random
        ) { [news = news.continuation] in news.yield(.trouble) }
    }

    /// The store is opened first, so that a wrong one creates neither an account nor a device.
    func openStore() async throws(ChatError) -> [String: [UInt8]] {
        do {
            return try await store?.open() ?? [:]
        } catch {
            throw Self.refusal("outbox", "cannot be opened: \(error)")
        }
    }

    /// Undoes everything after a sign-in that failed.
    func close() async {
        await router.close()
        await store?.close()
    }

    private static func refusal(_ field: String, _ text: String) -> ChatError {
        ChatError(.invalid(field, text))
    }
}
