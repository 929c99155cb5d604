import ChatModel
import HTTPTypes
import NIOCore
import NIOHTTP1
import Session

/// The way of one answer to its ``FileHandler``. It completes the head as ``FrontDesk`` and
/// Hummingbird would, and encodes it. Any thread may use it.
final class FileReply: Sendable {
    let loop: any EventLoop
    private let handler: NIOLoopBound<FileHandler>
    private let reception: Reception
    private let house: Reception.House
    private let crossOriginFields: [HTTPField]

    init(
        to request: HTTPRequestHead, by handler: FileHandler, on loop: any EventLoop,
        _ reception: Reception, _ house: Reception.House
    ) {
        self.loop = loop
        self.handler = NIOLoopBound(handler, eventLoop: loop)
        self.reception = reception
        self.house = house
        crossOriginFields =
            CrossOrigin(
                isOptions: false, field: { request.headers[$0.canonicalName] },
                accepted: { reception.origins })?.fields ?? []
    }

    var nowMs: Milliseconds { house.host.wallMilliseconds() }

    /// The status line and the fields, without the empty line that ends a head.
    static func encode(_ status: HTTPResponseStatus, _ fields: HTTPHeaders) -> ByteBuffer {
        var head = ByteBufferAllocator().buffer(capacity: 512)
        head.writeString("HTTP/1.1 \(status.code) \(status.reasonPhrase)\r\n")
        for (name, value) in fields { write(name, value, to: &head) }
        return head
    }

    private static func write(_ name: String, _ value: String, to head: inout ByteBuffer) {
        head.writeString(name)
        head.writeStaticString(": ")
        head.writeString(value)
        head.writeStaticString("\r\n")
    }

    /// Sends an answer or a refusal, in a later task of the loop.
    @Sendable func send(_ result: Result<FileAnswer, ServiceError>) {
        var answer =
            switch result {
            case .success(let answer): answer
            case .failure(let error): FileAnswer(refusal: error)
            }
        let status = answer.head.status
        if !status.mayHaveResponseBody { answer.head.headers.remove(name: "Content-Length") }
        let head = complete(
            Self.encode(status, answer.head.headers),
            hasVary: answer.head.headers.contains(name: "Vary"), nowMs: nowMs)
        let write = { @Sendable [handler, first = answer.first] in handler.value.send(head, first) }
        guard status == .tooManyRequests else { return loop.execute(write) }
        loop.scheduleTask(in: reception.refusalPause(in: house), write)
    }

    /// Sends a whole file. On the loop it does so at once, so the handler must not be running.
    func send(whole link: KnownLink, beginningWith first: FileAnswer.Piece, nowMs: Milliseconds) {
        let head = complete(link.head(nowMs: nowMs), hasVary: true, nowMs: nowMs)
        if loop.inEventLoop { return handler.value.send(head, first) }
        loop.execute { [handler] in handler.value.send(head, first) }
    }

    private func complete(
        _ start: consuming ByteBuffer, hasVary: Bool, nowMs: Milliseconds
    ) -> ByteBuffer {
        var head = consume start
        for field in crossOriginFields where !hasVary || field.name != .vary {
            Self.write(field.name.rawName, field.value, to: &head)
        }
        head.writeStaticString("Date: ")
        head.writeString(reception.date.text(nowMs: nowMs))
        head.writeStaticString("\r\n\r\n")
        return head
    }
}
