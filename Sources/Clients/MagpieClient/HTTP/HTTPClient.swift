internal import ChatModel
package import NIOCore
internal import NIOHTTP1
internal import NIOPosix

/// A small HTTP/1.1 client for one server: kept-alive connections, one call at a time on each, at
/// most `connectionsMax`; further calls wait their turn. Failures of the network are
/// ``ServiceError``s of code `unavailable`.
///
/// All stored variables are touched on `loop` only; the constants are Sendable.
package final class HTTPClient: HTTPCaller, @unchecked Sendable {
    private let address: ServerAddress
    private let trust: ServerTrust
    private let loop: any EventLoop
    private let connectionsMax: Int
    private var idle: [(any Channel, HTTPExchange)] = []
    private var connectionCount = 0
    private var waiting: CircularBuffer<HTTPAttempt> = []
    private var isClosed = false

    /// A client without connections.
    package init(
        _ address: ServerAddress, trust: ServerTrust = .system, on loop: any EventLoop,
        connectionsMax: Int = 8
    ) {
        precondition(connectionsMax > 0, "a client needs a connection")
        self.address = address
        self.trust = trust
        self.loop = loop
        self.connectionsMax = connectionsMax
    }

    /// Makes a call.
    package func call(_ call: HTTPCall) async throws -> HTTPReply {
        try await begin(call).promise.futureResult.get()
    }

    /// Begins a call that its caller wants to watch.
    func begin(_ call: HTTPCall) -> HTTPAttempt {
        let attempt = HTTPAttempt(call, on: loop)
        loop.execute {
            self.waiting.append(attempt)
            self.pump()
        }
        return attempt
    }

    /// Fails the calls that wait for a connection, and closes each connection once it is idle.
    package func close() -> EventLoopFuture<Void> {
        loop.submit {
            self.isClosed = true
            for (channel, _) in self.idle { channel.close(promise: nil) }
            self.idle = []
            for attempt in self.waiting { attempt.promise.fail(ServiceError.clientClosed) }
            self.waiting = []
        }
    }

    private func pump() {
        while let next = waiting.first {
            if next.isAbandoned {
                waiting.removeFirst()
            } else if let (channel, exchange) = idle.popLast() {
                guard channel.isActive else { continue }
                start(waiting.removeFirst(), channel, exchange)
            } else if connectionCount < connectionsMax {
                connect(for: waiting.removeFirst())
            } else {
                return
            }
        }
    }

    private func connect(for attempt: HTTPAttempt) {
        connectionCount += 1
        ClientBootstrap(group: loop)
            .connectTimeout(.seconds(10))
            .channelInitializer { [address, trust] channel in
                channel.eventLoop.makeCompletedFuture { try trust.secure(channel, to: address) }
            }
            .connect(host: address.host, port: address.port)
            .assumeIsolated()
            .flatMapThrowing { channel in
                let exchange = HTTPExchange()
                try channel.pipeline.syncOperations.addHTTPClientHandlers()
                try channel.pipeline.syncOperations.addHandler(exchange)
                return (channel, exchange)
            }
            .whenComplete { result in
                switch result {
                case .success(let (channel, exchange)):
                    channel.closeFuture.assumeIsolated().whenComplete { _ in
                        self.connectionCount -= 1
                        self.idle.removeAll { $0.1 === exchange }
                        self.pump()
                    }
                    self.start(attempt, channel, exchange)
                case .failure(let error):
                    self.connectionCount -= 1
                    attempt.promise.fail(ServiceError(.unavailable, "\(error)"))
                    self.pump()
                }
            }
    }

    private func start(_ attempt: HTTPAttempt, _ channel: any Channel, _ exchange: HTTPExchange) {
        guard attempt.leave() else { return channel.close(promise: nil) }
        let timeout = TimeAmount(attempt.call.timeout)
        let seen = NIOLoopBoundBox(attempt.progress, eventLoop: loop)
        let limit = loop.scheduleRepeatedTask(initialDelay: timeout, delay: timeout) { _ in
            if attempt.progress == seen.value { attempt.abandon() }
            seen.value = attempt.progress
        }
        attempt.promise.futureResult.whenFailure { _ in
            limit.cancel()
            channel.close(promise: nil)
        }
        exchange.begin(attempt, at: address, on: channel).assumeIsolated().whenComplete { result in
            limit.cancel()
            switch result {
            case .success(let (reply, keepsAlive)):
                attempt.promise.succeed(reply)
                if keepsAlive, channel.isActive, !self.isClosed {
                    self.idle.append((channel, exchange))
                } else {
                    channel.close(promise: nil)
                }
            case .failure(let error):
                attempt.promise.fail(
                    error as? ServiceError ?? ServiceError(.unavailable, "\(error)"))
            }
            self.pump()
        }
    }
}
