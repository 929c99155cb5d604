internal import ChatModel
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix

/// The calls on one connection, one after the other.
final class HTTPExchange: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    /// Most bytes of an answer.
    private static let bodyBytesMax = 64 << 20
    /// An upload is read and written in pieces of this size, one at a time.
    private static let pieceBytes: UInt64 = 256 << 10

    private var attempt: HTTPAttempt?
    private var promise: EventLoopPromise<(HTTPReply, Bool)>?
    /// False while an upload is being written. After an early answer the connection is useless.
    private var isRequestWhole = false
    private var head: HTTPResponseHead?
    private var body: [UInt8] = []

    /// Returns the answer, and whether the connection can take another call.
    func begin(
        _ attempt: HTTPAttempt, at address: ServerAddress, on channel: any Channel
    ) -> EventLoopFuture<(HTTPReply, Bool)> {
        let call = attempt.call
        let promise = channel.eventLoop.makePromise(of: (HTTPReply, Bool).self)
        self.attempt = attempt
        self.promise = promise
        isRequestWhole = false
        head = nil
        body = []
        let request = HTTPRequestHead(
            version: .http1_1, method: HTTPMethod(rawValue: call.method),
            uri: address.path + call.path, headers: Self.headers(call, at: address))
        channel.write(HTTPClientRequestPart.head(request), promise: nil)
        if !call.body.isEmpty {
            let buffer = ByteBuffer(bytes: call.body)
            channel.write(HTTPClientRequestPart.body(.byteBuffer(buffer)), promise: nil)
        }
        writeUpload(from: 0, on: channel)
        return promise.futureResult
    }

    private static func headers(_ call: HTTPCall, at address: ServerAddress) -> HTTPHeaders {
        var headers = HTTPHeaders([("Host", address.authority), ("Accept", call.contentType)])
        if let token = call.token { headers.add(name: "Authorization", value: "Bearer \(token)") }
        if let range = call.range {
            headers.add(name: "Range", value: "bytes=\(range.lowerBound)-\(range.upperBound - 1)")
        }
        if let type = call.upload?.type ?? (call.body.isEmpty ? nil : call.contentType) {
            headers.add(name: "Content-Type", value: type)
        }
        let size = call.upload?.size ?? UInt64(call.body.count)
        if size > 0 || call.method != "GET" {
            headers.add(name: "Content-Length", value: String(size))
        }
        return headers
    }

    /// Writes the rest of the upload, if the call has one, and ends the request.
    private func writeUpload(from offset: UInt64, on channel: any Channel) {
        guard let attempt else { return }
        guard let upload = attempt.call.upload, offset < upload.size else {
            isRequestWhole = true
            return channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
        }
        let range = offset..<min(offset + Self.pieceBytes, upload.size)
        NIOThreadPool.singleton
            .runIfActive(eventLoop: channel.eventLoop) { ByteBuffer(bytes: try upload.read(range)) }
            .flatMap { channel.writeAndFlush(HTTPClientRequestPart.body(.byteBuffer($0))) }
            .assumeIsolated()
            .whenComplete { result in
                switch result {
                case .success:
                    attempt.advance()
                    self.writeUpload(from: range.upperBound, on: channel)
                case .failure(let error): self.finish(.failure(error))
                }
            }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        attempt?.advance()
        switch unwrapInboundIn(data) {
        case .head(let head): self.head = head
        case .body(let buffer):
            guard body.count + buffer.readableBytes <= Self.bodyBytesMax else {
                finish(.failure(ServiceError(.tooLarge, "the answer is too large")))
                context.close(promise: nil)
                return
            }
            body.append(contentsOf: buffer.readableBytesView)
        case .end:
            guard let head else { return }
            // An interim answer (1xx) is not the answer.
            if head.status.code < 200 {
                self.head = nil
                return
            }
            let reply = HTTPReply(status: Int(head.status.code), body: body)
            finish(.success((reply, head.isKeepAlive && isRequestWhole)))
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        finish(.failure(ServiceError(.unavailable, "the connection closed")))
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        finish(.failure(ServiceError(.unavailable, ServerTrust.explain(error))))
        context.close(promise: nil)
    }

    private func finish(_ result: Result<(HTTPReply, Bool), any Error>) {
        // Whoever hears of it may begin the next call at once, on this exchange.
        let done = promise
        (promise, attempt, body) = (nil, nil, [])
        done?.completeWith(result)
    }
}
