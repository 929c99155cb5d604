import NIOCore
import NIOHTTP1

/// An answer that is given without Hummingbird and ends its connection.
struct LastAnswer {
    /// What the request asked with: a HEAD gets no body.
    let method: HTTPMethod
    let status: HTTPResponseStatus
    let type: String
    let body: ByteBuffer
    var fields: [(String, String)] = []

    /// Writes it, and closes when it is out. `wrap` is the handler's `wrapOutboundOut`.
    func write(_ context: ChannelHandlerContext, wrap: (HTTPServerResponsePart) -> NIOAny) {
        var headers = HTTPHeaders([
            ("Content-Type", type), ("Content-Length", "\(body.readableBytes)"),
            ("Cache-Control", "no-store"), ("Connection", "close"),
        ])
        headers.add(contentsOf: fields)
        let head = HTTPResponseHead(version: .http1_1, status: status, headers: headers)
        context.write(wrap(.head(head)), promise: nil)
        if method != .HEAD { context.write(wrap(.body(.byteBuffer(body))), promise: nil) }
        let channel = context.channel
        context.writeAndFlush(wrap(.end(nil))).whenComplete { _ in channel.close(promise: nil) }
    }
}
