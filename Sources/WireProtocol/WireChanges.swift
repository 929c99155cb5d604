internal import ChatModel

/// Changes to messages, as clients ask for them: the server's side.
extension ClientFrameDecoder {
    static func send(
        _ send: WireSend, _ limits: Limits
    ) throws(ServiceError) -> MessageRequest {
        let target: SendTarget
        switch send.to {
        case .conversation(let text):
            target = .conversation(try FieldReader.identifier(text, "send.conversation"))
        case .user(let text): target = .user(try FieldReader.identifier(text, "send.user"))
        case nil: throw FieldReader.refusal("send.conversation", "conversation or user is missing")
        }
        return .send(
            target, cid: try FieldReader.identifier(send.cid, "send.cid"),
            content: try FieldReader.content(send, "send.", limits))
    }

    static func edit(
        _ edit: WireEdit, _ limits: Limits
    ) throws(ServiceError) -> MessageRequest {
        .edit(
            try FieldReader.identifier(edit.conversation, "edit.conversation"),
            target: try FieldReader.sequence(edit.target, "edit.target"),
            cid: try FieldReader.identifier(edit.cid, "edit.cid"),
            content: try FieldReader.content(edit, "edit.", limits, isEdit: true))
    }

    static func erase(_ erase: WireErase) throws(ServiceError) -> MessageRequest {
        guard erase.forAll else { throw FieldReader.refusal("erase.forAll", "must be true") }
        return .erase(
            try FieldReader.identifier(erase.conversation, "erase.conversation"),
            target: try FieldReader.sequence(erase.target, "erase.target"),
            cid: try FieldReader.identifier(erase.cid, "erase.cid"))
    }
}

/// The same changes: the client's side.
extension ClientFrameEncoder {
    static func message(_ request: MessageRequest) -> WireClientFrame.OneOf_Body {
        let conversation = request.conversation?.description ?? ""
        switch request.change {
        case .send(let content):
            var wire = send(content, cid: request.cid)
            switch request.target {
            case .conversation(let id): wire.conversation = id.description
            case .user(let id): wire.user = id.description
            }
            return .send(wire)
        case .edit(let target, let content):
            var wire = WireEdit()
            wire.conversation = conversation
            wire.target = target
            wire.cid = request.cid.description
            wire.set(content)
            return .edit(wire)
        case .erase(let target):
            var wire = WireErase()
            wire.conversation = conversation
            wire.target = target
            wire.cid = request.cid.description
            wire.forAll = true
            return .erase(wire)
        }
    }

    /// A send without its target, as it also goes over HTTP.
    static func send(_ content: MessageContent, cid: ClientMessageID) -> WireSend {
        var wire = WireSend()
        wire.cid = cid.description
        wire.set(content)
        return wire
    }
}
