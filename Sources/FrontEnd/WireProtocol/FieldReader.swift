internal import ChatModel
internal import FoundationEssentials
internal import SwiftProtobuf

/// Checks of single fields. Every refusal is `invalid_argument` and names the field.
enum FieldReader {
    /// An identifier that must be there.
    static func identifier<Kind>(
        _ text: String, _ field: String
    ) throws(ServiceError) -> Identifier<Kind> {
        guard !text.isEmpty else { throw ServiceError.invalid(field, "is missing") }
        guard let id = Identifier<Kind>(text) else {
            throw ServiceError.invalid(field, "is not a UUID")
        }
        return id
    }

    /// Identifiers, at most `max`.
    static func identifiers<Kind>(
        _ texts: [String], _ field: String, max: Int
    ) throws(ServiceError) -> [Identifier<Kind>] {
        guard texts.count <= max else { throw ServiceError.invalid(field, "more than \(max)") }
        return try texts.enumerated().map { index, text throws(ServiceError) in
            try identifier(text, "\(field)[\(index)]")
        }
    }

    /// The seq of an entry: at least 1.
    static func sequence(_ value: UInt64, _ field: String) throws(ServiceError) -> EntrySequence {
        guard value > 0 else { throw ServiceError.invalid(field, "must be at least 1") }
        return value
    }

    /// Text of at most `max` bytes.
    static func text(_ text: String, _ field: String, max: Int) throws(ServiceError) -> String {
        guard text.utf8.count <= max else {
            throw ServiceError.invalid(field, "longer than \(max) bytes")
        }
        return text
    }

    /// The content of a send or an edit. An edit may be empty: the message keeps its media.
    static func content(
        _ wire: some WireContent, _ field: String, _ limits: Limits, isEdit: Bool = false
    ) throws(ServiceError) -> MessageContent {
        let (text, mentions, media) = (wire.text, wire.mentions, wire.media)
        let replyTo = wire.hasReplyTo ? wire.replyTo : nil
        guard text.utf8.count <= limits.textBytes else {
            throw ServiceError(
                .tooLarge, field: "\(field)text", "longer than \(limits.textBytes) bytes")
        }
        guard media.count <= limits.mediaPerMessage else {
            throw ServiceError.invalid("\(field)media", "more than \(limits.mediaPerMessage)")
        }
        let encrypted = try encrypted(wire, field)
        guard isEdit || !text.isEmpty || !media.isEmpty || encrypted != nil else {
            throw ServiceError.invalid("\(field)text", "is empty, and there is no media")
        }
        if let replyTo { _ = try sequence(replyTo, "\(field)replyTo") }
        if let link = wire.link { _ = try sequence(link.root, "\(field)thread") }
        var references: [MediaReference] = []
        for (index, item) in media.enumerated() {
            let path = "\(field)media[\(index)]"
            references.append(
                MediaReference(
                    blob: try identifier(item.blob, "\(path).blob"),
                    name: try self.text(item.name, "\(path).name", max: limits.nameBytes),
                    look: try look(item, path)))
        }
        return MessageContent(
            text: text, replyTo: replyTo,
            mentions: try identifiers(
                mentions, "\(field)mentions", max: limits.mentionsPerMessage),
            media: references, encrypted: encrypted, thread: wire.link,
            call: wire.voiceCall.map { VoiceCall(rings: $0.rings, hasVideo: $0.video) })
    }

    /// The encrypted content of a send or an edit, if it has any.
    private static func encrypted(
        _ wire: some WireContent, _ field: String
    ) throws(ServiceError) -> [UInt8]? {
        if wire.encrypted.isEmpty { return nil }
        guard let message = EncryptedMessage([UInt8](wire.encrypted)) else {
            throw ServiceError.invalid("\(field)encrypted", "has a wrong length or version")
        }
        guard wire.text.isEmpty, !wire.hasReplyTo else {
            let name = wire.text.isEmpty ? "replyTo" : "text"
            throw ServiceError.invalid(field + name, "must not stand beside encrypted")
        }
        return message.bytes
    }

    static func look(_ wire: WireMedia, _ path: String) throws(ServiceError) -> Look {
        guard [0, Look.previewBytes].contains(wire.preview.count) else {
            throw ServiceError.invalid("\(path).preview", "is not \(Look.previewBytes) bytes")
        }
        return Look(
            width: wire.hasWidth ? wire.width : nil, height: wire.hasHeight ? wire.height : nil,
            thumbnail: wire.thumbnail.isEmpty
                ? nil : try identifier(wire.thumbnail, "\(path).thumbnail"),
            preview: wire.preview.isEmpty ? nil : [UInt8](wire.preview))
    }

    /// Parses a whole body; a refusal names the field at fault where JSON shows it.
    static func parse<Body: SwiftProtobuf.Message>(
        _ type: Body.Type, _ bytes: [UInt8], _ encoding: WireEncoding, what: String
    ) throws(ServiceError) -> Body {
        do {
            return try WireCodec.parse(type, bytes, encoding)
        } catch {
            guard encoding == .json else {
                throw ServiceError.invalid(what, "is no protobuf message")
            }
            let fault = JSONMembers.fault(in: bytes) {
                (try? WireCodec.parse(type, $0, .json)) != nil
            }
            // The parser reports a missing name of a member as a bad string.
            if fault == nil, case .malformedString? = error as? JSONDecodingError {
                throw ServiceError.invalid(what, "is not valid JSON")
            }
            throw ServiceError.invalid(fault ?? what, problem(error))
        }
    }

    /// What is wrong, in words.
    private static func problem(_ error: any Error) -> String {
        switch error as? JSONDecodingError {
        case .malformedNumber, .leadingZero: "is not such a number"
        case .numberRange: "is out of range"
        case .malformedBool: "is not true or false"
        case .malformedString: "is not a string"
        case .invalidUTF8: "is not UTF-8"
        case .unrecognizedEnumValue: "is none of its names"
        case .illegalNull: "must not be null"
        case .conflictingOneOf: "more than one of members that exclude each other"
        case .messageDepthLimit: "is nested too deep"
        case .truncated: "ends too early"
        case .trailingGarbage: "has something behind its end"
        default: "is not JSON of the expected shape"
        }
    }
}
