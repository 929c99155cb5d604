package import Bytes

/// What a sender wrote, held as the bytes that commands and rows have of it.
///
/// A message passes a socket, a command, a row, the search index and the sockets of its readers.
/// As one array it is copied in and out whole, and whoever hands it on retains a single reference.
/// The price is that reading a part decodes it, and setting one encodes all anew. So hot paths ask
/// ``isOnlyText``, ``isEncrypted`` and ``withText(_:)``, which allocate nothing.
///
/// The bytes are always the shortest encoding, so equal content has equal bytes. Layout:
/// docs/formats/rows.md.
///
/// A command may have a longer encoding, so content with more than text is encoded anew when a
/// command is read. Content is no slice of its log entry, because one cached message would then
/// keep the whole entry in memory, with other people's erased text.
@usableFromInline
package struct MessageContent: Equatable, Sendable {
    /// Everything but the text.
    private struct Extras {
        var replyTo: EntrySequence?
        var mentions: [UserID] = []
        var media: [MediaReference] = []
        var encrypted: [UInt8]?
        var thread: ThreadLink?
        var call: VoiceCall?
    }

    /// The bits of the byte behind the text.
    private enum Has {
        static let replyTo: UInt8 = 1
        static let mentions: UInt8 = 2
        static let media: UInt8 = 4
        static let encrypted: UInt8 = 8
        static let thread: UInt8 = 16
        static let alsoInConversation: UInt8 = 32
        static let call: UInt8 = 64
    }

    @usableFromInline let bytes: [UInt8]

    /// Content with all its parts.
    package init(
        text: String, replyTo: EntrySequence? = nil, mentions: [UserID] = [],
        media: [MediaReference] = [], encrypted: [UInt8]? = nil, thread: ThreadLink? = nil,
        call: VoiceCall? = nil
    ) {
        let extras = Extras(
            replyTo: replyTo, mentions: mentions, media: media, encrypted: encrypted,
            thread: thread, call: call)
        self.init(text.utf8Span.span, extras)
    }

    /// Text alone; nil unless it is UTF-8.
    package init?(utf8 text: Span<UInt8>) {
        guard text.isUTF8 else { return nil }
        self.init(text, nil)
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let text = try reader.readUTF8()
        self.init(text.span, try Self.readExtras(&reader))
    }

    private init(_ text: Span<UInt8>, _ extras: Extras?) {
        var writer = ByteWriter(capacity: text.count + 4 + (extras?.encrypted?.count ?? 0))
        writer.write(prefixed: text)
        if let extras { Self.write(extras, to: &writer) } else { writer.write(UInt8(0)) }
        bytes = writer.bytes
    }

    /// What ``write(to:)`` appends.
    package var byteCount: Int { bytes.count }

    /// Appends the content as commands and rows hold it.
    package func write(to writer: inout ByteWriter) { writer.write(raw: bytes) }

    // MARK: Parts

    /// UTF-8 text, at most ``Limits/textBytes``.
    package var text: String {
        get { String(decoding: bytes[textRange], as: UTF8.self) }
        set { self = Self(newValue.utf8Span.span, extras) }
    }

    /// The seq answered to.
    package var replyTo: EntrySequence? {
        get { bits & Has.replyTo == 0 ? nil : extras.replyTo }
        set { change { $0.replyTo = newValue } }
    }

    /// Users named in the text.
    package var mentions: [UserID] {
        get { bits & Has.mentions == 0 ? [] : extras.mentions }
        set { change { $0.mentions = newValue } }
    }

    package var media: [MediaReference] {
        get { hasMedia ? extras.media : [] }
        set { change { $0.media = newValue } }
    }

    /// An ``EncryptedMessage``, which holds the text and the seq answered to in their stead.
    package var encrypted: [UInt8]? {
        get { isEncrypted ? extras.encrypted : nil }
        set { change { $0.encrypted = newValue } }
    }

    /// The thread in which it is a reply.
    package var thread: ThreadLink? {
        get { isInThread ? extras.thread : nil }
        set { change { $0.thread = newValue } }
    }

    /// What makes it a call. It stays outside ``encrypted``, and the text stands for it wherever
    /// calls are unknown.
    package var call: VoiceCall? {
        get { isCall ? extras.call : nil }
        set { change { $0.call = newValue } }
    }

    /// Lends the UTF-8 of the text.
    @inlinable package func withText<Value>(_ body: (Span<UInt8>) -> Value) -> Value {
        body(bytes.span.extracting(textRange))
    }

    /// The length of the text.
    package var textBytes: Int { textRange.count }
    /// True if it answers nothing, names nobody, has no files, and is neither encrypted, nor in a
    /// thread, nor a call.
    package var isOnlyText: Bool { bits == 0 }
    package var hasMedia: Bool { bits & Has.media != 0 }
    /// Whether it has ``encrypted`` bytes.
    package var isEncrypted: Bool { bits & Has.encrypted != 0 }
    /// Whether it has a ``thread``.
    package var isInThread: Bool { bits & Has.thread != 0 }
    /// Whether it has a ``call``.
    package var isCall: Bool { bits & Has.call != 0 }
    /// Whether only its thread shows it, and not the conversation.
    package var isHiddenReply: Bool { bits & (Has.thread | Has.alsoInConversation) == Has.thread }
    /// What an erasure leaves of it: its place in a thread.
    package var erased: MessageContent { MessageContent(text: "", thread: thread) }
    /// The ids of the media and those of their thumbnails.
    package var blobs: [BlobID] { hasMedia ? extras.media.flatMap(\.blobs) : [] }
    /// Whether anything may remain without the files. Only members know that of encrypted content.
    package var hasWords: Bool { textBytes > 0 || isEncrypted }
    /// The text for those who cannot decrypt.
    package var shownText: String { isEncrypted ? EncryptedMessage.placeholder : text }

    /// About as many bytes as it takes in JSON.
    package var estimatedBytes: Int {
        if isOnlyText { return textBytes }
        let extras = extras
        var bytes = textBytes + extras.mentions.count * 40 + (extras.encrypted?.count ?? 0) * 4 / 3
        for item in extras.media { bytes += 320 + item.name.utf8.count + item.type.utf8.count }
        if let call = extras.call { bytes += 96 + (call.end?.participants.count ?? 0) * 40 }
        return bytes
    }

    // MARK: Bytes

    @usableFromInline var textRange: Range<Int> {
        var (length, start) = (0, 0)
        while true {
            let byte = bytes[start]
            length |= Int(byte & 0x7F) &<< (7 &* start)
            start &+= 1
            if byte < 0x80 { return start..<(start + length) }
        }
    }

    private var bits: UInt8 { bytes[textRange.upperBound] }

    private var extras: Extras {
        let start = textRange.upperBound
        return bytes[start...].withUnsafeBytes { rest in
            var reader = ByteReader(rest)
            do {
                return try Self.readExtras(&reader) ?? Extras()
            } catch {
                preconditionFailure("content reads what it has written: \(error)")
            }
        }
    }

    private mutating func change(_ body: (inout Extras) -> Void) {
        var extras = extras
        body(&extras)
        self = withText { Self($0, extras) }
    }

    private static func write(_ extras: Extras, to writer: inout ByteWriter) {
        var bits: UInt8 = extras.replyTo == nil ? 0 : Has.replyTo
        if !extras.mentions.isEmpty { bits |= Has.mentions }
        if !extras.media.isEmpty { bits |= Has.media }
        if extras.encrypted != nil { bits |= Has.encrypted }
        if extras.call != nil { bits |= Has.call }
        if let thread = extras.thread {
            bits |= Has.thread | (thread.isAlsoInConversation ? Has.alsoInConversation : 0)
        }
        writer.write(bits)
        if let replyTo = extras.replyTo { writer.write(varint: replyTo) }
        if let thread = extras.thread { writer.write(varint: thread.root) }
        if !extras.mentions.isEmpty { writer.write(ids: extras.mentions) }
        if let encrypted = extras.encrypted { writer.write(prefixed: encrypted) }
        extras.call?.write(to: &writer)
        guard !extras.media.isEmpty else { return }
        writer.write(varint: UInt64(extras.media.count))
        for item in extras.media {
            writer.write(id: item.blob)
            writer.write(text: item.name)
            writer.write(text: item.type)
            writer.write(varint: item.size)
            item.look.write(to: &writer)
        }
    }

    private static func readExtras(_ reader: inout ByteReader) throws(DecodeError) -> Extras? {
        let start = reader.offset
        let bits = try reader.readByte()
        if bits == 0 { return nil }
        guard bits < 128, bits & (Has.thread | Has.alsoInConversation) != Has.alsoInConversation
        else { throw .invalid(offset: start, what: "content bits") }
        var extras = Extras()
        if bits & Has.replyTo != 0 { extras.replyTo = try reader.readVarint() }
        if bits & Has.thread != 0 {
            extras.thread = ThreadLink(
                root: try reader.readVarint(),
                isAlsoInConversation: bits & Has.alsoInConversation != 0)
        }
        if bits & Has.mentions != 0 { extras.mentions = try reader.readIDs() }
        if bits & Has.encrypted != 0 { extras.encrypted = try reader.readPrefixedBytes() }
        if bits & Has.call != 0 { extras.call = try VoiceCall(from: &reader) }
        guard bits & Has.media != 0 else { return extras }
        // The least a reference takes is 20 bytes, so a count cannot make us reserve much.
        let count = try reader.readCount(max: reader.remaining / 20)
        extras.media.reserveCapacity(count)
        for _ in 0..<count {
            let blob = try reader.readID(BlobID.self)
            let name = try reader.readText()
            let type = try reader.readText()
            let size = try reader.readVarint()
            extras.media.append(
                MediaReference(
                    blob: blob, name: name, type: type, size: size, look: try Look(from: &reader)))
        }
        return extras
    }
}

extension MessageContent: CustomReflectable {
    /// Shows the parts instead of the bytes.
    @usableFromInline package var customMirror: Mirror {
        Mirror(
            self,
            children: [
                "text": text, "replyTo": replyTo as Any, "mentions": mentions, "media": media,
                "encrypted": encrypted as Any, "thread": thread as Any, "call": call as Any,
            ], displayStyle: .struct)
    }
}

extension MessageContent: Portable {}
