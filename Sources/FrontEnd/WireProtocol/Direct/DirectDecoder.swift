internal import Bytes
internal import ChatModel

/// Reads the most frequent frames without a protobuf value in between: a `send` without files,
/// `mark`, `typing`, `watch`, `unwatch` and `ping`.
///
/// It refuses nothing. Whatever is unknown, repeated, missing or beyond a limit is ``Unusual``, and
/// ``ClientFrameDecoder`` then reads the frame with SwiftProtobuf and names the fault.
enum DirectDecoder<Scanner: FieldScanner & ~Escapable> {
    static func frame(_ bytes: Span<UInt8>, _ limits: Limits) throws(Unusual)
        -> ClientFrame
    {
        var (id, body): (String?, ClientFrameBody?) = (nil, nil)
        var scanner = Scanner(bytes)
        try scanner.message(isOutermost: true) { scanner throws(Unusual) in
            if scanner.isAt(WireField(1, "id")) {
                try set(&id, to: scanner.text(frameID))
            } else if scanner.isAt(WireField(3, "send")) {
                try set(&body, to: .message(send(&scanner, limits)))
            } else if scanner.isAt(WireField(7, "mark")) {
                try set(&body, to: .mark(marks(&scanner, limits)))
            } else if scanner.isAt(WireField(8, "typing")) {
                try set(&body, to: typing(&scanner))
            } else if scanner.isAt(WireField(11, "watch")) {
                let (conversations, users) = try watched(&scanner, limits)
                try set(&body, to: .watch(conversations: conversations, users: users))
            } else if scanner.isAt(WireField(12, "unwatch")) {
                let (conversations, users) = try watched(&scanner, limits)
                try set(&body, to: .unwatch(conversations: conversations, users: users))
            } else if scanner.isAt(WireField(14, "ping")) {
                try scanner.message(isOutermost: false) { _ throws(Unusual) in throw Unusual() }
                try set(&body, to: .ping)
            } else {
                throw Unusual()
            }
        }
        if case .none = body { throw Unusual() }
        return ClientFrame(id: id, body: body)
    }

    private static func frameID(_ text: Span<UInt8>) -> String? {
        text.count <= ClientFrameDecoder.idBytesMax ? text.text : nil
    }

    private static func send(_ scanner: inout Scanner, _ limits: Limits) throws(Unusual)
        -> MessageRequest
    {
        var (target, cid): (SendTarget?, ClientMessageID?) = (nil, nil)
        var (text, replyTo): (MessageContent?, EntrySequence?) = (nil, nil)
        var (mentions, encrypted): ([UserID], [UInt8]?) = ([], nil)
        var (root, isAlsoInConversation): (EntrySequence?, Bool?) = (nil, nil)
        try scanner.message(isOutermost: false) { scanner throws(Unusual) in
            if scanner.isAt(WireField(1, "conversation")) {
                try set(&target, to: .conversation(identifier(&scanner)))
            } else if scanner.isAt(WireField(3, "cid")) {
                try set(&cid, to: identifier(&scanner))
            } else if scanner.isAt(WireField(4, "text")) {
                try set(&text, to: scanner.text { MessageContent(utf8: $0) })
            } else if scanner.isAt(WireField(2, "user")) {
                try set(&target, to: .user(identifier(&scanner)))
            } else if scanner.isAt(WireField(5, "replyTo")) {
                try set(&replyTo, to: scanner.number())
            } else if scanner.isAt(WireField(6, "mentions")) {
                try append(&scanner, to: &mentions, max: limits.mentionsPerMessage)
            } else if scanner.isAt(WireField(8, "encrypted")) {
                try set(&encrypted, to: scanner.bytes())
            } else if scanner.isAt(WireField(9, "thread")) {
                try set(&root, to: scanner.number())
            } else if scanner.isAt(WireField(10, "alsoInConversation")) {
                try set(&isAlsoInConversation, to: scanner.flag())
            } else if scanner.isAt(WireField(7, "media")) {
                try scanner.list { _ throws(Unusual) in throw Unusual() }
            } else {
                throw Unusual()
            }
        }
        guard let target, let cid, replyTo != 0, root != 0 else { throw Unusual() }
        let thread = root.map {
            ThreadLink(root: $0, isAlsoInConversation: isAlsoInConversation ?? false)
        }
        if let encrypted {
            guard text?.textBytes ?? 0 == 0, replyTo == nil, EncryptedMessage(encrypted) != nil
            else { throw Unusual() }
            let content = MessageContent(
                text: "", mentions: mentions, encrypted: encrypted, thread: thread)
            return .send(target, cid: cid, content: content)
        }
        guard var content = text, content.textBytes > 0, content.textBytes <= limits.textBytes
        else { throw Unusual() }
        if replyTo != nil { content.replyTo = replyTo }
        if thread != nil { content.thread = thread }
        if !mentions.isEmpty { content.mentions = mentions }
        return .send(target, cid: cid, content: content)
    }

    private static func marks(_ scanner: inout Scanner, _ limits: Limits) throws(Unusual)
        -> [MarkRequest]
    {
        var marks: [MarkRequest] = []
        try scanner.message(isOutermost: false) { scanner throws(Unusual) in
            guard scanner.isAt(WireField(1, "marks")) else { throw Unusual() }
            try scanner.list { scanner throws(Unusual) in
                guard marks.count < limits.haveMax else { throw Unusual() }
                marks.append(try mark(&scanner))
            }
        }
        return marks
    }

    private static func mark(_ scanner: inout Scanner) throws(Unusual) -> MarkRequest {
        var (conversation, keepsThreads): (ConversationID?, Bool?) = (nil, nil)
        var (delivered, read): (EntrySequence?, EntrySequence?) = (nil, nil)
        try scanner.message(isOutermost: false) { scanner throws(Unusual) in
            if scanner.isAt(WireField(1, "conversation")) {
                try set(&conversation, to: identifier(&scanner))
            } else if scanner.isAt(WireField(2, "delivered")) {
                try set(&delivered, to: scanner.number())
            } else if scanner.isAt(WireField(3, "read")) {
                try set(&read, to: scanner.number())
            } else if scanner.isAt(WireField(4, "keepThreads")) {
                try set(&keepsThreads, to: scanner.flag())
            } else {
                throw Unusual()
            }
        }
        guard let conversation else { throw Unusual() }
        return MarkRequest(
            conversation: conversation, delivered: delivered, read: read,
            keepsThreads: keepsThreads ?? false)
    }

    private static func typing(_ scanner: inout Scanner) throws(Unusual) -> ClientFrameBody {
        var (conversation, thread): (ConversationID?, EntrySequence?) = (nil, nil)
        try scanner.message(isOutermost: false) { scanner throws(Unusual) in
            if scanner.isAt(WireField(1, "conversation")) {
                try set(&conversation, to: identifier(&scanner))
            } else if scanner.isAt(WireField(2, "thread")) {
                try set(&thread, to: scanner.number())
            } else {
                throw Unusual()
            }
        }
        guard let conversation, thread != 0 else { throw Unusual() }
        return .typing(conversation, thread: thread)
    }

    private static func watched(_ scanner: inout Scanner, _ limits: Limits) throws(Unusual)
        -> ([ConversationID], [UserID])
    {
        var (conversations, users): ([ConversationID], [UserID]) = ([], [])
        try scanner.message(isOutermost: false) { scanner throws(Unusual) in
            if scanner.isAt(WireField(1, "conversations")) {
                try append(&scanner, to: &conversations, max: limits.membersPerCall)
            } else if scanner.isAt(WireField(2, "users")) {
                try append(&scanner, to: &users, max: limits.membersPerCall)
            } else {
                throw Unusual()
            }
        }
        return (conversations, users)
    }

    private static func append<Kind>(
        _ scanner: inout Scanner, to ids: inout [Identifier<Kind>], max: Int
    ) throws(Unusual) {
        try scanner.list { scanner throws(Unusual) in
            guard ids.count < max else { throw Unusual() }
            ids.append(try identifier(&scanner))
        }
    }

    private static func identifier<Kind>(_ scanner: inout Scanner) throws(Unusual)
        -> Identifier<Kind>
    {
        try scanner.text { Identifier(utf8: $0) }
    }

    /// Sets a field that may stand only once.
    @inline(__always)
    private static func set<Value>(_ field: inout Value?, to value: Value) throws(Unusual) {
        guard case .none = field else { throw Unusual() }
        field = value
    }
}
