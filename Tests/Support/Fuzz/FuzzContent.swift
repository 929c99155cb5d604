import Bytes
import ChatModel

/// `MessageContent` beside the plain codec of its parts, by which releases up to 0.4.0 read a
/// command and wrote its row. Replicas of both must come to the same bytes. Threads and calls
/// are new.
package enum FuzzContent {
    private struct Parts {
        var text: String
        var replyTo: UInt64?
        var mentions: [UserID] = []
        var encrypted: [UInt8]?
        var media: [MediaReference] = []
        var thread: ThreadLink?
        var call: VoiceCall?
    }

    static var samples: [MessageContent] {
        let look = Look(width: 3, height: 400, thumbnail: Samples.id(4), preview: [1, 2])
        let file = MediaReference(blob: Samples.id(3), name: "a", type: "b/c", size: 9, look: look)
        return [
            MessageContent(text: ""), MessageContent(text: "hello"),
            MessageContent(text: "\"\\/\u{0}\u{8}\t\n\u{C}\r\u{1F}\u{7F}\u{80}\u{9F}\u{A0}é€𠀀"),
            MessageContent(text: String(repeating: "word ", count: 30), replyTo: 300),
            MessageContent(text: "@a @b", mentions: [Samples.id(1), Samples.id(2)]),
            MessageContent(text: "", mentions: [Samples.id(1)], encrypted: (1...190).map { $0 }),
            MessageContent(text: "file", media: [file]),
            MessageContent(
                text: "a", replyTo: 7, thread: ThreadLink(root: 7, isAlsoInConversation: true)),
        ]
    }

    /// Besides the samples: a call, lengths that are longer than need be, and empty lists.
    package static var seeds: [[UInt8]] {
        let end = VoiceCallEnd(lengthMs: 300, participants: [Samples.id(1)])
        let call = MessageContent(text: "a", call: VoiceCall(rings: true, hasVideo: true, end: end))
        return (samples + [call]).map(bytes)
            + [[0x81, 0, 0x61, 0], [1, 0x61, 7, 0x85, 0x80, 0, 0x80, 0, 0]]
    }

    /// Accepted if the input begins with content.
    package static func content(_ input: [UInt8]) -> FuzzTarget.Outcome {
        input.withUnsafeBytes { raw in
            var (reader, plainReader) = (ByteReader(raw), ByteReader(raw))
            let (content, parts) = (try? MessageContent(from: &reader), try? read(&plainReader))
            guard let content, let parts else {
                precondition(content == nil && parts == nil, "both codecs refuse the same bytes")
                return .refused
            }
            precondition(reader.offset == plainReader.offset, "both take the same bytes")
            precondition(bytes(of: content) == bytes(of: parts), "both write the same bytes")
            precondition(
                content.text.utf8.elementsEqual(parts.text.utf8) && content.media == parts.media
                    && content.replyTo == parts.replyTo && content.mentions == parts.mentions
                    && content.encrypted == parts.encrypted && content.thread == parts.thread
                    && content.call == parts.call,
                "content has its parts")
            let entry = Entry(
                conversation: Samples.id(5), seq: 1, m: 1, cid: nil, from: Samples.id(1), atMs: 1,
                body: .message(Message(content: content, revision: 1)))
            precondition(
                FuzzFrames.isWrittenAlike(.entry(entry), id: nil), "both encoders write it alike")
            return .accepted
        }
    }

    private static func bytes(of content: MessageContent) -> [UInt8] {
        var writer = ByteWriter()
        content.write(to: &writer)
        return writer.bytes
    }

    private static func read(_ reader: inout ByteReader) throws -> Parts {
        var parts = Parts(text: try text(&reader))
        let bits = try reader.readByte()
        guard bits < 128, bits & 48 != 32 else {
            throw DecodeError.invalid(offset: 0, what: "bits")
        }
        if bits & 1 != 0 { parts.replyTo = try reader.readVarint() }
        if bits & 16 != 0 {
            parts.thread = ThreadLink(
                root: try reader.readVarint(), isAlsoInConversation: bits & 32 != 0)
        }
        if bits & 2 != 0 { parts.mentions = try reader.readIDs() }
        if bits & 8 != 0 { parts.encrypted = try reader.readPrefixedBytes() }
        if bits & 64 != 0 { parts.call = try VoiceCall(from: &reader) }
        for _ in 0..<(bits & 4 == 0 ? 0 : try reader.readCount(max: reader.remaining / 20)) {
            var item = MediaReference(
                blob: try reader.readID(), name: try text(&reader), type: try text(&reader),
                size: try reader.readVarint())
            let has = try reader.readByte()
            guard has < 16 else { throw DecodeError.invalid(offset: 0, what: "bits") }
            if has & 1 != 0 { item.look.width = try reader.readVarint32() }
            if has & 2 != 0 { item.look.height = try reader.readVarint32() }
            if has & 4 != 0 { item.look.thumbnail = try reader.readID() }
            if has & 8 != 0 { item.look.preview = try reader.readPrefixedBytes() }
            parts.media.append(item)
        }
        return parts
    }

    private static func text(_ reader: inout ByteReader) throws -> String {
        guard let text = String(validating: try reader.readPrefixed(), as: UTF8.self) else {
            throw DecodeError.invalid(offset: 0, what: "UTF-8")
        }
        return text
    }

    private static func bytes(of parts: Parts) -> [UInt8] {
        func varint(_ value: some BinaryInteger) -> [UInt8] {
            value < 128 ? [UInt8(value)] : [UInt8(value % 128) + 128] + varint(value / 128)
        }
        func prefixed(_ bytes: some Collection<UInt8>) -> [UInt8] { varint(bytes.count) + bytes }
        func bits(_ flags: Bool...) -> UInt8 {
            flags.reversed().reduce(0) { 2 * $0 + ($1 ? 1 : 0) }
        }
        var out = prefixed(parts.text.utf8)
        let (mentions, media) = (parts.mentions, parts.media)
        out += [
            bits(
                parts.replyTo != nil, !mentions.isEmpty, !media.isEmpty, parts.encrypted != nil,
                parts.thread != nil, parts.thread?.isAlsoInConversation == true, parts.call != nil)
        ]
        if let seq = parts.replyTo { out += varint(seq) }
        if let thread = parts.thread { out += varint(thread.root) }
        if !mentions.isEmpty { out += varint(mentions.count) + mentions.flatMap(\.bytes) }
        if let encrypted = parts.encrypted { out += prefixed(encrypted) }
        var call = ByteWriter()
        parts.call?.write(to: &call)
        out += call.bytes
        if !media.isEmpty { out += varint(media.count) }
        for item in media {
            let look = item.look
            out += item.blob.bytes + prefixed(item.name.utf8)
            out += prefixed(item.type.utf8) + varint(item.size)
            out += [
                bits(
                    look.width != nil, look.height != nil, look.thumbnail != nil,
                    look.preview != nil)
            ]
            for pixels in [look.width, look.height] { if let pixels { out += varint(pixels) } }
            if let thumbnail = look.thumbnail { out += thumbnail.bytes }
            if let preview = look.preview { out += prefixed(preview) }
        }
        return out
    }
}
