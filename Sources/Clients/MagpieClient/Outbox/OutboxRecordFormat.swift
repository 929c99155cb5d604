internal import Bytes
internal import ChatModel
internal import WireProtocol

/// A change that the server has not answered.
struct OutboxRecord: Equatable {
    /// Only this user may send the change.
    let user: UserID
    let request: MessageRequest
    /// A time of the server's clock before which the change was not sent; nil if it never was.
    var triedAtMs: Milliseconds?
    /// Set for the sends and edits of a client with encryption. No other client may send them.
    var draft: Draft?
}

/// The bytes and keys of an ``OutboxStore``. Layout: docs/formats/outbox-record.md.
enum OutboxRecordFormat {
    /// A record with a draft has its own version, so that no earlier release sends it as plain
    /// text.
    private static let (plainVersion, draftVersion): (UInt8, UInt8) = (1, 2)

    /// Keys sort by `number`. The cid keeps two clients that share a store from taking one key.
    static func key(number: UInt64, cid: ClientMessageID) -> String {
        "\(Hex.encode(word: number))-\(cid)"
    }

    /// The number in a key; nil for any other text.
    static func number(in key: String) -> UInt64? { Hex.decodeWord(key.prefix(16)) }

    /// Throws the server's refusal for a change that breaks the protocol's limits. Stored, such a
    /// change could end the connection after every start.
    static func encode(_ record: OutboxRecord) throws(ServiceError) -> [UInt8] {
        let frame = ClientFrameEncoder.encode(
            ClientFrame(id: nil, body: .message(record.request)), .binary)
        _ = try request(in: frame)
        var writer = ByteWriter()
        writer.write(record.draft == nil ? plainVersion : draftVersion)
        writer.write(id: record.user)
        writer.write(optionalVarint: record.triedAtMs)
        writer.write(prefixed: frame)
        if let draft = record.draft { write(draft, to: &writer) }
        writer.write(fixed: Checksum.xxh3(writer.bytes))
        return writer.bytes
    }

    /// Throws ``DecodeError``.
    static func decode(_ bytes: [UInt8]) throws -> OutboxRecord {
        try ByteReader.readAll(bytes) { reader in
            let version = try reader.readByte()
            guard version == plainVersion || version == draftVersion else {
                throw DecodeError.invalid(offset: 0, what: "version")
            }
            let user: UserID = try reader.readID()
            let triedAtMs = try reader.readOptionalVarint()
            let start = reader.offset
            let frame = try reader.readPrefixedBytes()
            guard let request = try? request(in: frame) else {
                throw DecodeError.invalid(offset: start, what: "frame")
            }
            let draft = version == draftVersion ? try draft(of: request, from: &reader) : nil
            let end = reader.offset
            guard try reader.readFixed(UInt64.self) == Checksum.xxh3(Array(bytes[..<end])) else {
                throw DecodeError.invalid(offset: end, what: "checksum")
            }
            return OutboxRecord(user: user, request: request, triedAtMs: triedAtMs, draft: draft)
        }
    }

    /// The frame has the rest of each file.
    private static func write(_ draft: Draft, to writer: inout ByteWriter) {
        writer.write(varint: draft.writtenMs)
        for file in draft.files {
            writer.write(text: file.type)
            writer.write(varint: file.size)
            writer.write(flag: file.key != nil)
            guard let key = file.key else { continue }
            for part in [key.secret, key.digest, key.thumbnailDigest ?? []] {
                writer.write(prefixed: part)
            }
        }
    }

    private static func draft(
        of request: MessageRequest, from reader: inout ByteReader
    ) throws(DecodeError) -> Draft {
        var draft = Draft(writtenMs: try reader.readVarint())
        for var reference in request.change.content?.media ?? [] {
            (reference.type, reference.size) = (try reader.readText(), try reader.readVarint())
            guard try reader.readFlag(), let conversation = request.conversation else {
                draft.files.append(ChatFile(reference: reference))
                continue
            }
            var key = FileKey(
                secret: try reader.readPrefixedBytes(), digest: try reader.readPrefixedBytes())
            let thumbnailDigest = try reader.readPrefixedBytes()
            if !thumbnailDigest.isEmpty { key.thumbnailDigest = thumbnailDigest }
            draft.files.append(ChatFile(reference: reference, key: key, in: conversation))
        }
        return draft
    }

    private static func request(in frame: [UInt8]) throws(ServiceError) -> MessageRequest {
        let body: ClientFrameBody?
        do {
            body = try ClientFrameDecoder.decode(frame, .binary, Limits()).body
        } catch {
            throw error.error
        }
        guard case .message(let request) = body else {
            throw ServiceError.invalid("frame", "is no change")
        }
        return request
    }
}
