package import ChatModel

/// A server's frame, as a client reads it.
package struct ReceivedFrame: Equatable, Sendable {
    /// The id of the client's frame that it answers.
    package let id: String?
    /// What the server says; nil for a kind that this version doesn't know.
    package let frame: ServerFrame?
}

/// Frames from servers: the client's side.
package enum ServerFrameDecoder {
    /// Reads one frame: the payload of a text or binary message. Throws `invalid_argument` with
    /// the name of the field when it has the wrong shape.
    package static func decode(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> ReceivedFrame {
        let wire = try FieldReader.parse(WireServerFrame.self, bytes, encoding, what: "frame")
        return ReceivedFrame(id: wire.hasID ? wire.id : nil, frame: try wire.body.map(frame))
    }

    private static func frame(
        _ body: WireServerFrame.OneOf_Body
    ) throws(ServiceError) -> ServerFrame {
        switch body {
        case .hello(let hello):
            return .hello(
                Hello(
                    version: hello.protocol, node: hello.node, serverTimeMs: hello.serverTimeMs,
                    heartbeatSeconds: Int(hello.heartbeatSeconds),
                    limits: WireViews.limits(hello.limits)))
        case .ready(let ready):
            return .ready(
                Ready(
                    user: try FieldReader.identifier(ready.user, "ready.user"),
                    device: try FieldReader.identifier(ready.device, "ready.device"),
                    epoch: ready.epoch,
                    changes: FeedChanges(
                        changed: try ready.changed.map(WireViews.changed),
                        position: FeedPosition(token: ready.position),
                        isComplete: ready.complete, isPartial: ready.partial)))
        case .changed(let list):
            return .changed(try list.changed.map(WireViews.changed), isComplete: list.complete)
        case .sent(let sent): return .sent(try WireViews.sent(sent))
        case .entry(let entry): return .entry(try WireViews.entry(entry))
        case .gap(let gap):
            return .gap(
                try FieldReader.identifier(gap.conversation, "gap.conversation"), head: gap.head)
        case .mark(let mark):
            return .mark(
                try FieldReader.identifier(mark.conversation, "mark.conversation"),
                MarkView(
                    user: try FieldReader.identifier(mark.user, "mark.user"),
                    delivered: mark.delivered, read: mark.read))
        case .typing(let typing):
            return .typing(
                try FieldReader.identifier(typing.conversation, "typing.conversation"),
                try FieldReader.identifier(typing.user, "typing.user"),
                thread: typing.thread > 0 ? typing.thread : nil)
        case .signal(let signal): return .signal(try signal.signal())
        case .presence(let presence): return .presence(try WireViews.presence(presence))
        case .user(let user): return .user(try WireViews.user(user))
        case .mine(let mine):
            return .mine(
                try FieldReader.identifier(mine.conversation, "mine.conversation"), mine.settings)
        case .relation(let relation): return .relation(try relation.view())
        case .page(let page): return .page(try WireViews.page(page))
        case .results(let results): return .results(try WireViews.results(results))
        case .pong(let pong):
            return .pong(
                serverTimeMs: pong.serverTimeMs, position: FeedPosition(token: pong.position))
        case .done: return .done
        case .error(let error): return .error(serviceError(error))
        case .closing(let closing):
            guard let raw = UInt16(exactly: closing.code), let code = CloseCode(rawValue: raw)
            else { throw ServiceError.invalid("closing.code", "is not known") }
            return .closing(code, waitMs: closing.waitMs)
        }
    }

    private static func serviceError(_ wire: WireErrorAnswer) -> ServiceError {
        ServiceError(
            received: ErrorCode(rawValue: wire.code) ?? .internal, detail: wire.detail,
            reason: wire.reason, field: wire.field,
            retryAfterMs: wire.hasRetryAfterMs ? wire.retryAfterMs : nil)
    }
}
