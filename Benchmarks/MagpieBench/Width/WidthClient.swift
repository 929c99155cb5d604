import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// Counts the bytes of bodies, frames and printed output, in both directions.
final class WidthTraffic: Sendable {
    private let count: Atomic<Int> = Atomic(0)

    var bytes: Int { count.load(ordering: .relaxed) }

    func add(_ bytes: Int) { count.add(bytes, ordering: .relaxed) }
}

/// Talks to one server as browsers do, over a kept connection and a socket for each token. Each
/// method blocks until the answer is there, and throws a refusal.
final class WidthClient {
    struct Answer: Sendable {
        var body: Data
        var location: String?
    }

    private typealias Socket = NIOLoopBound<WidthSocket>

    let traffic: WidthTraffic = WidthTraffic()
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
    private let port: Int
    private var connection: (any Channel)?
    private var sockets: [String: Socket] = [:]

    init(port: Int) { self.port = port }

    var hasSockets: Bool { !sockets.isEmpty }

    func request(
        _ method: String, _ target: String, token: String = "-", headers: [String] = [],
        body: String = ""
    ) throws -> Answer {
        var head = HTTPRequestHead(version: .http1_1, method: .init(rawValue: method), uri: target)
        head.headers = ["Host": "127.0.0.1:\(port)", "Content-Length": "\(body.utf8.count)"]
        if token != "-" { head.headers.add(name: "Authorization", value: "Bearer \(token)") }
        if body.hasPrefix("{") { head.headers.add(name: "Content-Type", value: "application/json") }
        for (name, value) in headers.map({ WidthRow.cut($0, at: ":") }) {
            head.headers.add(name: name, value: value ?? "")
        }
        let channel = try connected()
        let reply = try wait { [head] (promise: EventLoopPromise<NIOHTTPClientResponseFull>) in
            try channel.pipeline.syncOperations.handler(type: Exchange.self)
                .send(head, ByteBuffer(string: body), on: channel, promise)
        }
        let bytes = Data((reply.body ?? ByteBuffer()).readableBytesView)
        traffic.add(body.utf8.count + bytes.count)
        // Slack's methods refuse with the status 200.
        let isRefused = target.hasPrefix("/api/") && bytes.contains(#""ok":false"#.utf8)
        guard (200..<300).contains(reply.head.status.code), !isRefused else {
            let words = String(decoding: bytes.prefix(400), as: UTF8.self)
            throw EngineError("\(reply.head.status.code) \(words)")
        }
        return Answer(body: bytes, location: reply.head.headers.first(name: "Location"))
    }

    /// Sends the frames at once, each on the socket of its token.
    func ask(_ kind: String, _ frames: [(token: String, body: String)]) throws -> [Answer] {
        let asked = try frames.map { (socket: try socket(of: $0.token), body: $0.body) }
        let answers: [String] = try wait { [loop] promise in
            let futures = asked.map { socket, body in
                let answer = loop.makePromise(of: String.self)
                socket.value.send(kind, body, answer: answer)
                return answer.futureResult
            }
            EventLoopFuture.whenAllSucceed(futures, promise: promise)
        }
        if let idle = answers.first(where: { $0.hasSuffix(#""duplicate":true}}"#) }) {
            throw EngineError("it changed nothing: \(idle)")
        }
        return answers.map { Answer(body: Data($0.utf8)) }
    }

    /// Opens the socket of a token, unless it is open.
    func connect(_ token: String) throws { _ = try socket(of: token) }

    /// Signs in on a new socket, reads the whole list, and leaves. Returns `ready`.
    func visit(_ auth: String) throws -> Answer {
        let (socket, ready) = try open(auth)
        loop.execute { socket.value.leave() }
        return Answer(body: Data(ready.utf8))
    }

    /// Has all other sockets mark a message as the web client does, and waits until each socket
    /// has heard of the marks of the others.
    func mark(_ seq: String, in conversation: String, writer token: String, pauseMs: Int) throws {
        let (writer, readers) = (try socket(of: token), sockets.filter { $0.key != token }.values)
        guard readers.count > 1 else { throw EngineError("too few people are online") }
        let read = #""read":"\#(seq)""#
        let body = #"{"marks":[{"conversation":"\#(conversation)",\#(read),"keepThreads":true}]}"#
        let _: [String] = try wait { [loop] promise in
            let due = [(writer, readers.count)] + readers.map { ($0, readers.count - 1) }
            let heard = due.map { socket, count in
                var missing = count
                let all = loop.makePromise(of: String.self)
                socket.value.watch(all) { frame in
                    missing -= frame.components(separatedBy: read).count - 1
                    return missing <= 0
                }
                return all.futureResult
            }
            EventLoopFuture.whenAllSucceed(heard, promise: promise)
            for (place, reader) in readers.enumerated() {
                loop.scheduleTask(in: .milliseconds(Int64(place * pauseMs))) {
                    reader.value.send("mark", body)
                }
            }
        }
    }

    func close() {
        for socket in sockets.values { loop.execute { socket.value.leave() } }
        try? connection?.close().wait()
        (sockets, connection) = ([:], nil)
    }

    private func socket(of token: String) throws -> Socket {
        let socket = try sockets[token] ?? open(#"{"token":"\#(token)"}"#).socket
        sockets[token] = socket
        return socket
    }

    private func open(_ auth: String) throws -> (socket: Socket, ready: String) {
        let socket = try loop.submit { [loop, port, traffic] in
            Socket(WidthSocket(port: port, traffic: traffic), eventLoop: loop)
        }.wait()
        let _: String = try wait { [loop, port] hello in
            socket.value.watch(hello) { _ in true }
            socket.value.connect(port: port, on: loop)
        }
        let ready: String = try wait { [loop] promise in
            let (ready, list) = (
                loop.makePromise(of: String.self), loop.makePromise(of: String.self)
            )
            socket.value.watch(list) {
                $0.range(of: #""complete":true"#, options: .backwards) != nil
            }
            socket.value.send("auth", auth, answer: ready)
            list.futureResult.flatMap { _ in ready.futureResult }.cascade(to: promise)
        }
        return (socket, ready)
    }

    private func connected() throws -> any Channel {
        if let connection, connection.isActive { return connection }
        let channel = try ClientBootstrap(group: loop).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                let pipeline = channel.pipeline.syncOperations
                try pipeline.addHTTPClientHandlers()
                try pipeline.addHandler(NIOHTTPClientResponseAggregator(maxContentLength: 1 << 30))
                try pipeline.addHandler(Exchange())
            }
        }.connect(host: "127.0.0.1", port: port).wait()
        connection = channel
        return channel
    }

    /// Runs `begin` on the loop, and waits for its promise.
    private func wait<Value: Sendable>(
        _ begin: @escaping @Sendable (EventLoopPromise<Value>) throws -> Void
    ) throws -> Value {
        let promise = loop.makePromise(of: Value.self)
        let limit = loop.scheduleTask(in: .minutes(2)) {
            promise.fail(EngineError("no answer within two minutes"))
        }
        defer { limit.cancel() }
        loop.submit { try begin(promise) }.cascadeFailure(to: promise)
        return try promise.futureResult.wait()
    }
}

/// One HTTP request at a time. The client library's own has no header fields, which uploads need.
private final class Exchange: ChannelInboundHandler {
    typealias InboundIn = NIOHTTPClientResponseFull

    private var promise: EventLoopPromise<InboundIn>?

    func send(
        _ head: HTTPRequestHead, _ body: ByteBuffer, on channel: any Channel,
        _ promise: EventLoopPromise<InboundIn>
    ) {
        self.promise = promise
        channel.write(HTTPPart<HTTPRequestHead, IOData>.head(head), promise: nil)
        channel.write(HTTPPart<HTTPRequestHead, IOData>.body(.byteBuffer(body)), promise: nil)
        channel.writeAndFlush(HTTPPart<HTTPRequestHead, IOData>.end(nil)).cascadeFailure(
            to: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let reply = unwrapInboundIn(data)
        if !reply.head.isKeepAlive { context.close(promise: nil) }
        promise?.succeed(reply)
    }

    func channelInactive(context: ChannelHandlerContext) {
        let unanswered = promise
        context.eventLoop.execute { unanswered?.fail(EngineError("the connection closed")) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise?.fail(error) }
}
