import Foundation
import NIOCore
import WebSocketCodec
import WireProtocol

/// A WebSocket to Magpie in JSON, which asks one thing at a time and measures the answer.
final class FeedLink: MagpieSocket {
    /// How far a client has followed its feed: the body of `auth.resume`.
    struct Cursor: Codable, Equatable, Sendable {
        var epoch: String?
        var position: String?
    }

    /// A request and its whole answer.
    struct Exchange: Sendable {
        var nanoseconds: UInt64 = 0
        /// Of the answer's frames or body, without the heads of WebSocket and HTTP.
        var bytes = 0
        var conversations = 0
        var cursor = Cursor()
    }

    /// What is needed of a `ServerFrame`.
    private struct Frame: Decodable {
        struct Skipped: Decodable {}
        struct Body: Decodable {
            let epoch: String?
            let position: String?
            let changed: [Skipped]?
            let complete: Bool?
        }

        let hello: Skipped?
        let ready: Body?
        let changed: Body?
        let pong: Body?
        let error: Skipped?
    }

    private var exchange = Exchange()
    private var start: UInt64 = 0
    private var isPinging = false
    private var answer: ((Exchange) -> Void)?

    /// Signs in, and answers when the list of changes is complete.
    func authenticate(_ token: String, resume: Cursor?, _ answer: @escaping (Exchange) -> Void) {
        let cursor = resume.flatMap { try? JSONLine.of($0) }.map { #","resume":\#($0)"# } ?? ""
        ask(#"{"id":"1","auth":{"token":"\#(token)"\#(cursor)}}"#, answer)
    }

    func ping(_ answer: @escaping (Exchange) -> Void) {
        isPinging = true
        ask(#"{"id":"2","ping":{}}"#, answer)
    }

    private func ask(_ frame: String, _ answer: @escaping (Exchange) -> Void) {
        exchange = Exchange(cursor: exchange.cursor)
        self.answer = answer
        start = Meter.now()
        write(.text, ByteBuffer(string: frame))
    }

    override func take(_ bytes: ByteBuffer) throws {
        exchange.nanoseconds = Meter.now() - start
        exchange.bytes += bytes.readableBytes
        let frame = try JSONDecoder().decode(Frame.self, from: Data(bytes.readableBytesView))
        if frame.error != nil { throw ProtocolError("the server says \(String(buffer: bytes))") }
        if frame.hello != nil { return tell(.opened) }
        guard let body = frame.ready ?? frame.changed ?? frame.pong else { return }
        let known = exchange.cursor
        exchange.cursor = Cursor(
            epoch: body.epoch ?? known.epoch,
            position: body.position ?? known.position)
        exchange.conversations += body.changed?.count ?? 0
        // A ping may be answered by `changed` first.
        guard isPinging ? frame.pong != nil : body.complete == true, let answer else { return }
        self.answer = nil
        answer(exchange)
    }
}
