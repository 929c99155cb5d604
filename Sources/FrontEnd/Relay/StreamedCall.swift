import AsyncHTTPClient
import ChatModel
import HummingbirdCore
import NIOCore
import NIOHTTP1

/// A request with a long body, which goes to the node as it arrives, on a connection of its own.
///
/// The node may refuse before the body has ended. AsyncHTTPClient 1.37 then leaves a task behind
/// that still reads the body, and a second reader, Hummingbird's, ends the process. So here the
/// task that reads is always awaited before Hummingbird goes on.
struct StreamedCall {
    private final class Receiver: ChannelInboundHandler {
        typealias InboundIn = NIOHTTPClientResponseFull

        private let answers: AsyncStream<InboundIn>.Continuation

        init(_ answers: AsyncStream<InboundIn>.Continuation) { self.answers = answers }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            answers.yield(unwrapInboundIn(data))
        }
        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            context.close(promise: nil)
        }
    }

    private static let answerBytesMax = 4 << 20

    let call: UpstreamCall

    func respond(sending body: RequestBody) async throws -> Response {
        let (answers, receiver) = AsyncStream<NIOHTTPClientResponseFull>.makeStream(
            bufferingPolicy: .bufferingOldest(1))
        let connection = try? await call.node.connect(within: .seconds(10)) { channel in
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            try channel.pipeline.syncOperations.addHandlers(
                NIOHTTPClientResponseAggregator(maxContentLength: Self.answerBytesMax),
                Receiver(receiver))
        }
        guard let channel = connection else { throw call.unanswered }
        channel.closeFuture.whenComplete { _ in receiver.finish() }
        let pump = Task { [head] in
            do { try await Self.send(head, body, over: channel) } catch {
                channel.close(promise: nil)
            }
        }
        var iterator = answers.makeAsyncIterator()
        let answer = await iterator.next()
        channel.close(promise: nil)
        guard let answer else {
            pump.cancel()
            await pump.value
            throw call.unanswered
        }
        let content = ResponseBody { writer in
            if let bytes = answer.body { try await writer.write(bytes) }
            try await writer.finish(nil)
            await pump.value
        }
        return UpstreamCall.response(
            HTTPClientResponse(status: answer.head.status, headers: answer.head.headers),
            body: content)
    }

    private var head: HTTPRequestHead {
        let upstream = call.node.upstream
        var fields = call.request.headers
        fields.add(name: "host", value: upstream.authority)
        if !fields.contains(name: "content-length") {
            fields.add(name: "transfer-encoding", value: "chunked")
        }
        return HTTPRequestHead(
            version: .http1_1, method: call.request.method, uri: upstream.prefix + call.target,
            headers: fields)
    }

    private static func send(
        _ head: HTTPRequestHead, _ body: RequestBody, over channel: any Channel
    ) async throws {
        try await channel.writeAndFlush(HTTPClientRequestPart.head(head)).get()
        for try await bytes in body {
            try await channel.writeAndFlush(HTTPClientRequestPart.body(.byteBuffer(bytes))).get()
        }
        try await channel.writeAndFlush(HTTPClientRequestPart.end(nil)).get()
    }
}
