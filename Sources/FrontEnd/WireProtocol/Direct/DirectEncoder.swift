internal import Bytes
internal import ChatModel

/// Writes the most frequent frames without a protobuf value in between: `sent`, `mark`, `typing`,
/// `presence`, `pong`, `done`, and the `entry` of a message that has no files or reactions.
/// ``ServerFrameEncoder`` gives the same bytes through SwiftProtobuf, at ten times the cost.
enum DirectEncoder<Fields: FieldWriter> {
    /// Appends the frame; false, and nothing is appended, when it is none of these.
    static func write(_ frame: ServerFrame, id: String?, to out: inout ByteWriter) -> Bool {
        switch frame {
        case .sent(let sent): write(WireField(5, "sent"), id: id, &out) { put(sent, &$0) }
        case .mark(let conversation, let mark):
            write(WireField(8, "mark"), id: id, &out) { put(mark, in: conversation, &$0) }
        case .entry(let entry):
            guard case .message(let message) = entry.body,
                message.content.isOnlyText || !(message.content.hasMedia || message.content.isCall),
                message.reactions.isEmpty
            else { return false }
            write(WireField(6, "entry"), id: id, &out) { put(entry, message, &$0) }
        case .typing(let conversation, let user, let thread):
            write(WireField(9, "typing"), id: id, &out) { out in
                Fields.put(WireField(1, "conversation"), id: conversation, to: &out)
                Fields.put(WireField(2, "user"), id: user, to: &out)
                if let thread { Fields.put(WireField(3, "thread"), number: thread, to: &out) }
            }
        case .presence(let presence):
            write(WireField(10, "presence"), id: id, &out) { put(presence, &$0) }
        case .pong(let timeMs, let position):
            write(WireField(13, "pong"), id: id, &out) { out in
                if timeMs != 0 {
                    Fields.put(WireField(1, "serverTimeMs"), number: timeMs, to: &out)
                }
                if case let token = position.token, !token.isEmpty {
                    Fields.put(WireField(3, "position"), text: token, to: &out)
                }
            }
        case .done: write(WireField(14, "done"), id: id, &out) { _ in }
        default: return false
        }
        return true
    }

    @inline(__always)
    private static func write(
        _ field: WireField, id: String?, _ out: inout ByteWriter, body: (inout ByteWriter) -> Void
    ) {
        Fields.put(nil, to: &out) { out in
            if let id { Fields.put(WireField(1, "id"), text: id, to: &out) }
            Fields.put(field, to: &out, body: body)
        }
    }

    private static func put(_ sent: Sent, _ out: inout ByteWriter) {
        Fields.put(WireField(1, "conversation"), id: sent.conversation, to: &out)
        if sent.seq != 0 { Fields.put(WireField(2, "seq"), number: sent.seq, to: &out) }
        Fields.put(WireField(3, "m"), number: sent.m, to: &out)
        if sent.atMs != 0 { Fields.put(WireField(4, "atMs"), number: sent.atMs, to: &out) }
        Fields.put(WireField(5, "cid"), id: sent.cid, to: &out)
        Fields.put(WireField(6, "duplicate"), flag: sent.isDuplicate, to: &out)
    }

    private static func put(
        _ mark: MarkView, in conversation: ConversationID, _ out: inout ByteWriter
    ) {
        Fields.put(WireField(1, "conversation"), id: conversation, to: &out)
        Fields.put(WireField(2, "user"), id: mark.user, to: &out)
        Fields.put(WireField(3, "delivered"), number: mark.delivered, to: &out)
        Fields.put(WireField(4, "read"), number: mark.read, to: &out)
    }

    private static func put(_ presence: PresenceView, _ out: inout ByteWriter) {
        let name: StaticString =
            switch presence.state {
            case .offline: "OFFLINE"
            case .away: "AWAY"
            case .online: "ONLINE"
            }
        Fields.put(WireField(1, "user"), id: presence.user, to: &out)
        Fields.put(WireField(2, "state"), value: presence.state.rawValue, named: name, to: &out)
        if let lastSeenMs = presence.lastSeenMs {
            Fields.put(WireField(3, "lastSeenMs"), number: lastSeenMs, to: &out)
        }
    }

    private static func put(_ entry: Entry, _ message: Message, _ out: inout ByteWriter) {
        Fields.put(WireField(1, "conversation"), id: entry.conversation, to: &out)
        if entry.seq != 0 { Fields.put(WireField(2, "seq"), number: entry.seq, to: &out) }
        Fields.put(WireField(3, "m"), number: entry.m, to: &out)
        if let cid = entry.cid { Fields.put(WireField(4, "cid"), id: cid, to: &out) }
        Fields.put(WireField(5, "from"), id: entry.from, to: &out)
        if entry.atMs != 0 { Fields.put(WireField(6, "atMs"), number: entry.atMs, to: &out) }
        Fields.put(WireField(7, "message"), to: &out) { put(message, &$0) }
    }

    private static func put(_ message: Message, _ out: inout ByteWriter) {
        put(message.content, &out)
        if let editedAtMs = message.editedAtMs {
            Fields.put(WireField(6, "editedAtMs"), number: editedAtMs, to: &out)
        }
        if message.isErased { Fields.put(WireField(7, "erased"), flag: true, to: &out) }
        let revision = max(message.revision, message.reactedSeq)
        if revision != 0 { Fields.put(WireField(9, "revision"), number: revision, to: &out) }
        if let user = message.replyToUser {
            Fields.put(WireField(10, "replyToUser"), id: user, to: &out)
        }
        guard let thread = message.content.thread else { return }
        Fields.put(WireField(11, "thread"), number: thread.root, to: &out)
        if thread.isAlsoInConversation {
            Fields.put(WireField(12, "alsoInConversation"), flag: true, to: &out)
        }
    }

    private static func put(_ content: MessageContent, _ out: inout ByteWriter) {
        if content.isEncrypted {
            Fields.put(WireField(1, "text"), text: content.shownText, to: &out)
        } else if content.textBytes > 0 {
            content.withText { Fields.put(WireField(1, "text"), utf8: $0, to: &out) }
        }
        if content.isOnlyText { return }
        if let seq = content.replyTo { Fields.put(WireField(2, "replyTo"), number: seq, to: &out) }
        if case let users = content.mentions, !users.isEmpty {
            Fields.put(WireField(3, "mentions"), ids: users, to: &out)
        }
        if let bytes = content.encrypted, !bytes.isEmpty {
            Fields.put(WireField(5, "encrypted"), bytes: bytes, to: &out)
        }
    }
}
