import Foundation
import NIOCore
import WebSocketCodec
import WireProtocol

/// A WebSocket in JSON, which reads only the frames that somebody waits for.
final class WidthSocket: MagpieSocket {
    /// What is awaited. An error or the socket's end fails it all, and whatever comes later.
    private final class Waiters {
        var answers: [String: EventLoopPromise<String>] = [:]
        var watcher: (isLast: (String) -> Bool, promise: EventLoopPromise<String>)?
        var failure: EngineError?

        func fail(_ reason: String) {
            let error = failure ?? EngineError(reason)
            let promises = answers.values + [watcher?.promise].compactMap { $0 }
            (answers, watcher, failure) = ([:], nil, error)
            for promise in promises { promise.fail(error) }
        }
    }

    /// The server writes a frame's fields in the order of their numbers, and so its id first.
    private static let answerPrefix: String = #"{"id":""#

    private let waiters: Waiters
    private let traffic: WidthTraffic
    private var lastID: Int = 0

    init(port: Int, traffic: WidthTraffic) {
        let waiters = Waiters()
        (self.waiters, self.traffic) = (waiters, traffic)
        super.init(.json, port: port, seed: 1) { event in
            if case .closed(let reason) = event { waiters.fail(reason) }
        }
    }

    /// Sends a frame. With a promise it gets an id, and so an answer.
    func send(_ kind: String, _ body: String, answer: EventLoopPromise<String>? = nil) {
        lastID += 1
        let id = answer == nil ? "" : #""id":"\#(lastID)","#
        let frame = ByteBuffer(string: #"{\#(id)"\#(kind)":\#(body)}"#)
        traffic.add(frame.readableBytes)
        waiters.answers["\(lastID)"] = answer
        if let failure = waiters.failure { return waiters.fail(failure.description) }
        write(.text, frame)
    }

    /// Shows each further frame to `isLast`, until that accepts one.
    func watch(_ promise: EventLoopPromise<String>, until isLast: @escaping (String) -> Bool) {
        waiters.watcher = (isLast, promise)
        if let failure = waiters.failure { waiters.fail(failure.description) }
    }

    func leave() {
        waiters.fail("the socket is closed")
        close()
    }

    override func take(_ bytes: ByteBuffer) throws {
        traffic.add(bytes.readableBytes)
        let frame = String(buffer: bytes)
        var head = frame.utf8.dropFirst()
        var id: String?
        if frame.hasPrefix(Self.answerPrefix) {
            let digits = frame.utf8.dropFirst(Self.answerPrefix.count).prefix { $0 != 0x22 }
            (id, head) = (String(digits), frame.utf8[digits.endIndex...].dropFirst(2))
        }
        if head.starts(with: #""error""#.utf8) { return waiters.fail(frame) }
        if let id { waiters.answers.removeValue(forKey: id)?.succeed(frame) }
        if let watcher = waiters.watcher, watcher.isLast(frame) {
            waiters.watcher = nil
            watcher.promise.succeed(frame)
        }
    }
}
