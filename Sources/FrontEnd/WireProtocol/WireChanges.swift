internal import ChatModel

/// The frames that change an earlier message.
private protocol WireChange {
    var conversation: String { get set }
    var target: UInt64 { get set }
    var cid: String { get set }
    init()
}

extension WireEdit: WireChange {}
extension WireErase: WireChange {}
extension WireReact: WireChange {}
extension WirePin: WireChange {}
extension WireEndCall: WireChange {}

extension WireChange {
    init(_ request: MessageRequest, _ target: EntrySequence) {
        self.init()
        conversation = request.conversation?.description ?? ""
        self.target = target
        cid = request.cid.description
    }

    func request(
        _ name: String, _ change: (EntrySequence) throws(ServiceError) -> MessageChange
    ) throws(ServiceError) -> MessageRequest {
        let id: ConversationID = try FieldReader.identifier(conversation, "\(name).conversation")
        let seq = try FieldReader.sequence(target, "\(name).target")
        return MessageRequest(
            .conversation(id), cid: try FieldReader.identifier(cid, "\(name).cid"), try change(seq))
    }
}

/// Changes to messages, as clients ask for them: the server's side.
extension ClientFrameDecoder {
    static func message(
        _ wire: WireClientFrame.OneOf_Body, _ limits: Limits
    ) throws(ServiceError) -> MessageRequest {
        switch wire {
        case .send(let send): return try self.send(send, limits)
        case .edit(let edit):
            return try edit.request("edit") { target throws(ServiceError) in
                .edit(target, try FieldReader.content(edit, "edit.", limits, isEdit: true))
            }
        case .erase(let erase):
            guard erase.forAll else { throw ServiceError.invalid("erase.forAll", "must be true") }
            return try erase.request("erase") { .erase($0) }
        case .react(let react):
            guard let emoji = Reaction.emoji(react.emoji) else {
                throw ServiceError.invalid("react.emoji", "is not one emoji")
            }
            return try react.request("react") {
                .annotate($0, .reaction(emoji, isRemoved: react.remove))
            }
        case .pin(let pin):
            return try pin.request("pin") { .annotate($0, .pin(isRemoved: pin.remove)) }
        case .endCall(let frame):
            let end = try VoiceCallEnd(frame.end, "endCall.end.")
            return try frame.request("endCall") { .annotate($0, .callEnd(end)) }
        default: throw ServiceError.invalid("frame", "is not known")
        }
    }

    private static func send(
        _ send: WireSend, _ limits: Limits
    ) throws(ServiceError) -> MessageRequest {
        let target: SendTarget
        switch send.to {
        case .conversation(let text):
            target = .conversation(try FieldReader.identifier(text, "send.conversation"))
        case .user(let text): target = .user(try FieldReader.identifier(text, "send.user"))
        case nil: throw ServiceError.invalid("send.conversation", "conversation or user is missing")
        }
        return .send(
            target, cid: try FieldReader.identifier(send.cid, "send.cid"),
            content: try FieldReader.content(send, "send.", limits))
    }
}

/// The same changes: the client's side.
extension ClientFrameEncoder {
    static func message(_ request: MessageRequest) -> WireClientFrame.OneOf_Body {
        switch request.change {
        case .send(let content):
            var wire = WireSend()
            wire.cid = request.cid.description
            wire.set(content)
            switch request.target {
            case .conversation(let id): wire.conversation = id.description
            case .user(let id): wire.user = id.description
            }
            return .send(wire)
        case .edit(let target, let content):
            var wire = WireEdit(request, target)
            wire.set(content)
            return .edit(wire)
        case .erase(let target):
            var wire = WireErase(request, target)
            wire.forAll = true
            return .erase(wire)
        case .annotate(let target, .reaction(let emoji, let isRemoved)):
            var wire = WireReact(request, target)
            wire.emoji = emoji
            wire.remove = isRemoved
            return .react(wire)
        case .annotate(let target, .pin(let isRemoved)):
            var wire = WirePin(request, target)
            wire.remove = isRemoved
            return .pin(wire)
        case .annotate(let target, .callEnd(let end)):
            var wire = WireEndCall(request, target)
            wire.end = WireVoiceCallEnd(end)
            return .endCall(wire)
        }
    }
}
