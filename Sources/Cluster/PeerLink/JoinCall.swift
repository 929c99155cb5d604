import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS

/// One question and its answer on a peer port, between two sides that know each other by their
/// keys alone. A machine that joins asks that way, and the cluster calls it back that way.
package struct JoinCall: Sendable {
    /// What a node makes of a question, the fingerprint of the asker's key, and the asker's host.
    package typealias Taker =
        @Sendable (_ question: [UInt8], _ fingerprint: [UInt8], _ host: String) async -> [UInt8]

    /// Why a call had no answer.
    package enum Failure: Error, Equatable, Sendable {
        /// Nothing takes connections there, or the answer does not come.
        case unreachable
        /// Something answers that does not have the expected key, or speaks another protocol.
        case stranger
    }

    /// The longest question.
    package static let questionBytesMax: Int = PeerLinkFormat.greetingBodyBytesMax
    /// How long a node may take to answer.
    static let answerTimeout: TimeAmount = .seconds(30)
    private static let connectTimeout: TimeAmount = .seconds(5)

    private let identity: PeerIdentity
    private let group: MultiThreadedEventLoopGroup = .singleton

    package init(as identity: PeerIdentity) { self.identity = identity }

    /// Asks the holder of a key. Nothing is sent before it has proven that key. Without a question
    /// the call only checks who is there.
    package func ask(
        _ question: [UInt8]?, at address: String, expecting fingerprint: [UInt8]
    ) async throws(Failure) -> [UInt8] {
        let channel = try await connect(to: address)
        do {
            return try await channel.eventLoop.flatSubmit { [identity] in
                let answer = channel.eventLoop.makePromise(of: [UInt8].self)
                do {
                    guard channel.isActive else { throw Failure.stranger }
                    let pipeline = channel.pipeline.syncOperations
                    try identity.addClient(to: pipeline, expecting: fingerprint)
                    try pipeline.addHandler(CallHandler(question: question, answer: answer))
                } catch {
                    channel.close(promise: nil)
                    answer.fail(error)
                }
                return answer.futureResult
            }.get()
        } catch {
            throw error as? Failure ?? .stranger
        }
    }

    /// The address of this machine from which it reaches another.
    package func ownHost(towards address: String) async throws(Failure) -> String {
        let channel = try await connect(to: address)
        defer { channel.close(promise: nil) }
        guard let host = channel.localAddress?.ipAddress else { throw .unreachable }
        return host
    }

    /// Proves this side's key to every caller of a port, for as long as `body` runs.
    package func listening<Value>(
        host: String, port: Int, _ body: () async throws -> Value
    ) async throws -> Value {
        let listener = try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { [identity] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        identity.anyKeyServer(), CallHandler(question: nil, answer: nil))
                }
            }
            .bind(host: host, port: port).get()
        do {
            let value = try await body()
            try await listener.close()
            return value
        } catch {
            try? await listener.close()
            throw error
        }
    }

    private func connect(to address: String) async throws(Failure) -> any Channel {
        guard let target = PeerAddress(address),
            let channel = try? await ClientBootstrap(group: group)
                .connectTimeout(Self.connectTimeout).connect(host: target.host, port: target.port)
                .get()
        else { throw .unreachable }
        return channel
    }
}

/// Sends the question after the handshake, and collects what comes until the connection ends.
private final class CallHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let answerBytesMax: Int = 1 << 20

    private let question: [UInt8]?
    private var answer: EventLoopPromise<[UInt8]>?
    private var received: [UInt8] = []
    private var isProven: Bool = false
    private var timeout: Scheduled<Void>?

    init(question: [UInt8]?, answer: EventLoopPromise<[UInt8]>?) {
        (self.question, self.answer) = (question, answer)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let limit = question == nil ? .seconds(5) : JoinCall.answerTimeout
        timeout = context.eventLoop.assumeIsolated().scheduleTask(in: limit) {
            self.end(.failure(.unreachable), context)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted? = event as? TLSUserEvent else { return }
        isProven = true
        guard let question else { return end(.success([]), context) }
        let greeting = ByteBuffer(bytes: PeerLinkFormat.encode(.join(question)))
        context.writeAndFlush(wrapOutboundOut(greeting), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        received += unwrapInboundIn(data).readableBytesView
        if received.count > Self.answerBytesMax { end(.failure(.stranger), context) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { finish(context) }

    func handlerRemoved(context: ChannelHandlerContext) { finish(context) }

    private func finish(_ context: ChannelHandlerContext) {
        end(isProven ? .success(received) : .failure(.stranger), context)
    }

    private func end(
        _ result: Result<[UInt8], JoinCall.Failure>, _ context: ChannelHandlerContext
    ) {
        guard let timeout = timeout.take() else { return }
        timeout.cancel()
        answer?.completeWith(result.mapError { $0 as any Error })
        context.close(promise: nil)
    }
}
