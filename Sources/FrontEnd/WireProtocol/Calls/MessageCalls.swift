package import ChatModel
internal import FoundationEssentials

/// Changes to messages and marks: what the frames `send`, `edit`, `erase`, `react`, `pin`,
/// `endCall` and `mark` do on a WebSocket.
///
/// A change happens once under the `cid` of its body, or else under its `Idempotency-Key`. Without
/// either it gets a new id, so a repeat is another change.
package enum MessageCalls {
    package static let sendMessage = Endpoint<MessageRequest, Sent>(
        .post, "/v1/conversations/:conversation/entries", .user, id: "sendMessage",
        takes: send, gives: .created(sent) { !$0.isDuplicate },
        note: "A repeat with the same cid or Idempotency-Key gets 200.")

    package static let editMessage = Endpoint<MessageRequest, Sent>(
        .patch, "/v1/conversations/:conversation/entries/:seq", .user, id: "editMessage",
        takes: edit, gives: .ok(sent), or: [.gone])

    package static let eraseMessage = Endpoint<MessageRequest, Void>(
        .delete, "/v1/conversations/:conversation/entries/:seq", .user, id: "eraseMessage",
        takes: RequestCodec.all(InPath.conversation, InPath.seq, key).map { given, request in
            .erase(given.0, target: given.1, cid: try cid(key: given.2, request))
        }, gives: .noContent, or: [.gone]
    ).auditedByOutcome { erasure, _ in AuditLine(.message(erasure)) }

    package static let addReaction = reaction(.put, id: "addReaction")
    package static let removeReaction = reaction(.delete, id: "removeReaction")
    package static let pinMessage = pin(.put, id: "pinMessage", or: [.gone])
    package static let unpinMessage = pin(.delete, id: "unpinMessage", or: [])

    package static let endCall = Endpoint<MessageRequest, Void>(
        .post, "/v1/conversations/:conversation/entries/:seq/call/end", .user, id: "endCall",
        takes: RequestCodec.all(entry, InBody.message(WireVoiceCallEnd.self)).map {
            given, request in
            let ((conversation, seq), wire) = given
            return MessageRequest(
                .conversation(conversation), cid: request.newMessageID(),
                .annotate(seq, .callEnd(try VoiceCallEnd(wire, ""))))
        }, gives: .noContent, or: [.gone], note: "Only the first end of a call counts.")

    package static let setMarks = Endpoint<MarkRequest, Void>(
        .put, "/v1/conversations/:conversation/marks", .user, id: "setMarks",
        takes: marks, gives: .noContent)

    /// Moves the caller's mark in a thread, or says whether they follow it; nil keeps.
    package static let updateThread = Endpoint<
        (ConversationID, EntrySequence, (read: EntrySequence?, isFollowing: Bool?)), Void
    >(
        .patch, "/v1/conversations/:conversation/threads/:seq", .user, id: "updateThread",
        takes: .all(InPath.conversation, InPath.seq, threadPatch), gives: .noContent
    ).repeatable()

    package static let markMention = Endpoint<(ConversationID, EntrySequence), Void>(
        .put, "/v1/conversations/:conversation/mentions/:seq", .user, id: "markMention",
        takes: entry, gives: .noContent)

    private static let entry = RequestCodec.all(InPath.conversation, InPath.seq)

    private static let sent = WireForm<Sent, WireSent>(
        write: { $1 = $2.writer.sent($0) }, read: { try WireViews.sent($0) })

    private static let key = RequestCodec<String?>(input: .header("Idempotency-Key", .id)) {
        request, _ in
        // The draft standard has the key in quotes.
        request.header("Idempotency-Key")?.split(separator: "\"").first.map(String.init)
    }

    private static func cid(
        _ inBody: String = "", key: String?, _ request: any ServedRequest
    ) throws -> ClientMessageID {
        if !inBody.isEmpty { return try FieldReader.identifier(inBody, "cid") }
        guard let key else { return request.newMessageID() }
        return try FieldReader.identifier(key, "Idempotency-Key")
    }

    private static let send: RequestCodec<MessageRequest> =
        RequestCodec
        .all(InPath.conversation, InBody.message(WireSend.self), key).map { given, request in
            let (conversation, wire, key) = given
            switch wire.to {
            case .conversation(let text):
                let named: ConversationID = try FieldReader.identifier(text, "conversation")
                guard named == conversation else {
                    throw ServiceError.invalid("conversation", "differs from the path's")
                }
            case .user: throw ServiceError.invalid("user", "the path names the conversation")
            case nil: break
            }
            // Nobody could decrypt the message under an id that its sender did not know.
            guard wire.encrypted.isEmpty || !wire.cid.isEmpty || key != nil else {
                throw ServiceError.invalid(
                    "cid", "is missing, and an encrypted message is bound to it")
            }
            return .send(
                .conversation(conversation), cid: try cid(wire.cid, key: key, request),
                content: try FieldReader.content(wire, "", request.limits))
        }

    private static let edit: RequestCodec<MessageRequest> =
        RequestCodec
        .all(entry, InBody.message(WireEntryPatch.self), key).map { given, request in
            let ((conversation, seq), patch, key) = given
            // A misspelt field must not wipe the caption of a file.
            guard patch.hasText || !patch.encrypted.isEmpty else {
                throw ServiceError.invalid("text", "is missing")
            }
            var wire = WireEdit()
            (wire.text, wire.mentions) = (patch.text, patch.mentions)
            wire.encrypted = patch.encrypted
            return .edit(
                conversation, target: seq, cid: try cid(patch.cid, key: key, request),
                content: try FieldReader.content(wire, "", request.limits, isEdit: true))
        }

    private static let marks: RequestCodec<MarkRequest> =
        RequestCodec
        .all(InPath.conversation, InBody.message(WireMarkPut.self)).map { given, _ in
            let (conversation, wire) = given
            guard wire.hasDelivered || wire.hasRead else {
                throw ServiceError(.invalidArgument, "delivered or read: one of them is needed")
            }
            return MarkRequest(
                conversation: conversation, delivered: wire.hasDelivered ? wire.delivered : nil,
                read: wire.hasRead ? wire.read : nil, keepsThreads: wire.keepThreads)
        }

    private static let threadPatch: RequestCodec<(read: EntrySequence?, isFollowing: Bool?)> =
        InBody.message(WireThreadPatch.self) { wire, _ in
            guard wire.hasRead || wire.hasFollowing else {
                throw ServiceError(.invalidArgument, "read or following: one of them is needed")
            }
            return (wire.hasRead ? wire.read : nil, wire.hasFollowing ? wire.following : nil)
        } write: { patch, wire in
            if let read = patch.read { wire.read = read }
            if let isFollowing = patch.isFollowing { wire.following = isFollowing }
        }

    private static func reaction(_ method: API.Method, id: String) -> Endpoint<MessageRequest, Void>
    {
        let change: RequestCodec<MessageRequest> =
            RequestCodec
            .all(entry, InPath.text("emoji"), key).map { given, request in
                let ((conversation, seq), text, key) = given
                guard let emoji = Reaction.emoji(text) else {
                    throw ServiceError.invalid("emoji", "is not one emoji")
                }
                return MessageRequest(
                    .conversation(conversation), cid: try cid(key: key, request),
                    .annotate(seq, .reaction(emoji, isRemoved: method == .delete)))
            }
        return Endpoint(
            method, "/v1/conversations/:conversation/entries/:seq/reactions/:emoji", .user, id: id,
            takes: change, gives: .noContent, or: [.gone])
    }

    private static func pin(_ method: API.Method, id: String, or refusals: [API.Output])
        -> Endpoint<MessageRequest, Void>
    {
        Endpoint(
            method, "/v1/conversations/:conversation/pins/:seq", .user, id: id,
            takes: entry.map {
                .pin($0.0, target: $0.1, cid: $1.newMessageID(), isRemoved: method == .delete)
            }, gives: .noContent, or: refusals)
    }
}
