import ArgumentParser
import Foundation
import MagpieClient
import MagpieEncryption
import Platform

/// `magpie-load user`. It uses only the public interface of the library, as any program would.
struct User: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user",
        abstract: "One user of the Swift library, steered by lines of JSON.",
        discussion: """
            Signs in, then reads one order a line until the input ends. Each answer repeats the
            order's id, and events are printed as they come. The orders, with their fields:

              send     conversation, text, and optionally replyTo and the path of a file;
                       answers with seq
              enqueue  conversation, text; answers with key once the outbox has the message
              edit     conversation, seq, text
              read     conversation; answers with its newest messages
              search   conversation, text; answers with the messages found
              save     conversation, seq, path: downloads the first file of that message
              group    text: founds a group with that title; answers with conversation
              where    answers with the node of the socket, and all known nodes

            With thread, the seq of a root, send, enqueue and read are about that thread. Then send
            and enqueue also take alsoInConversation.

            With --keys, send and save also take the path of a thumbnail, and these orders exist:

              setUp, replaceKeys  answer with the recovery phrase as text
              unlock              text
              encrypt, plain      conversation; for encrypt, optionally users
              add, remove, share  conversation, user
              questions           conversation: answers with the users whom they are about
              approve             the same, and agrees to all of them
              number, verify      user: the safety number as text, in the answer or the order

            Example:
              echo '{"id":1,"order":"group","text":"birds"}' |
                magpie-load user --url http://127.0.0.1:8080 --name ada --password 'one two three'
            """)

    @Option(help: ArgumentHelp("The server, or several nodes after commas.", valueName: "URL"))
    var url: String

    @Option(help: ArgumentHelp("PEM file with the authorities for https.", valueName: "FILE"))
    var authority: String?

    @Option(help: "The user name of an account for tests.")
    var name: String

    @Option(help: "Its password.")
    var password: String

    @Option(help: "The code of its second factor, if it has one.")
    var code: String?

    @Option(help: ArgumentHelp("Keep unanswered messages here.", valueName: "DIR"))
    var outbox: String?

    @Option(help: ArgumentHelp("Use encryption, and keep its memory here.", valueName: "DIR"))
    var keys: String?

    func run() async throws {
        let client = try await signIn()
        let steward = UserOrders(client: client, hasEncryption: keys != nil)
        async let events: Void = Self.printEvents(client)
        async let deliveries: Void = Self.printDeliveries(client)
        try await withThrowingDiscardingTaskGroup { orders in
            while let text = try await Blocking.run({ readLine() }) {
                guard let order = try? JSONDecoder().decode(UserLine.self, from: Data(text.utf8))
                else {
                    throw LoadFailure("this line is no order (see --help): \(text)")
                }
                orders.addTask { await steward.answer(order).emit() }
            }
        }
        await client.close()
        _ = await (events, deliveries)
    }

    /// The library sends a sign-in only once, so the program repeats it during an election.
    private func signIn(retries: Int = 10) async throws -> ChatClient {
        let urls = url.split(separator: ",").map(String.init)
        let store = outbox.map { FileOutbox(directory: $0) }
        do {
            guard let keys else {
                return try await ChatClient.signIn(
                    urls: urls, username: name, password: password, code: code,
                    authority: authority,
                    outbox: store)
            }
            return try await ChatClient.signIn(
                urls: urls, username: name, password: password, code: code, authority: authority,
                outbox: store, encryption: FileEncryptionStore(directory: keys))
        } catch {
            guard let waitMs = error.retryAfterMs, retries > 0 else {
                throw LoadFailure(error.description)
            }
            try await Blocking.run { Blocking.pause(.milliseconds(min(waitMs, 10_000))) }
            return try await signIn(retries: retries - 1)
        }
    }

    private static func printEvents(_ client: ChatClient) async {
        for await event in client.events {
            switch event {
            case .connected: UserLine(event: "connected").emit()
            case .disconnected(let reason): UserLine(event: "disconnected", detail: reason).emit()
            case .stopped(let error):
                UserLine(event: "stopped", code: error.code, detail: error.detail).emit()
            case .message(let message): UserLine(message, event: "message").emit()
            case .edited(let conversation, let seq, let text):
                UserLine(event: "edited", conversation: conversation, seq: seq, text: text).emit()
            default: continue
            }
        }
    }

    private static func printDeliveries(_ client: ChatClient) async {
        for await delivery in client.deliveries {
            var line = UserLine(event: "delivery", text: delivery.text, key: delivery.id)
            switch delivery.result {
            case .success(let seq): line.seq = seq
            case .failure(let error): (line.code, line.detail) = (error.code, error.detail)
            }
            line.emit()
        }
    }
}
