import Bytes
import ChatModel

/// What a client message id became. There is one for each message of 30 days, so from level 2 on
/// key and value are short.
///
/// Layout: docs/formats/rows.md.
struct DedupRow: StoredRow {
    var expiryMs: Milliseconds
    var seq: EntrySequence
    var m: MessageNumber
    var atMs: Milliseconds
    /// Of what the sender wrote, or ``forgotten``. The short form has 32 bits of it.
    var contentHash: UInt64
    var isShort = false

    /// Instead of the hash of what was erased, or is encrypted.
    static let forgotten: UInt64 = 0
    /// The tree expects the expiry in the first bytes.
    static let startsWithVersion = false
    private static let shortVersion: UInt8 = 2
    /// The short form tells by how much its two times are further apart than this.
    private static let usualLifeMs: Milliseconds = 30 * 86_400_000

    /// What a row of this form keeps of a hash.
    static func kept(_ hash: UInt64, isShort: Bool) -> UInt64 {
        isShort ? (hash & 0xFFFF_FFFF) | 1 : hash
    }
}

extension DedupRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        let expiryMs = try reader.readFixed(UInt64.self)
        switch try reader.readByte() {
        case RowFormat.version:
            self.init(
                expiryMs: expiryMs, seq: try reader.readVarint(), m: try reader.readVarint(),
                atMs: try reader.readVarint(), contentHash: try reader.readFixed(UInt64.self))
        case Self.shortVersion:
            let seq = try reader.readVarint()
            let m = seq &- (try reader.readVarint())
            let zigzag = try reader.readVarint()
            let aheadMs = (zigzag >> 1) ^ (0 &- (zigzag & 1))
            self.init(
                expiryMs: expiryMs, seq: seq, m: m, atMs: expiryMs &- Self.usualLifeMs &+ aheadMs,
                contentHash: UInt64(try reader.readFixed(UInt32.self)), isShort: true)
        default: throw .invalid(offset: 8, what: "row version")
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(atMost: 17 + 3 * ByteRoom.varintBytesMax) { room in
            room.write(fixed: expiryMs)
            room.write(isShort ? Self.shortVersion : RowFormat.version)
            room.write(varint: seq)
            guard isShort else {
                room.write(varint: m)
                room.write(varint: atMs)
                return room.write(fixed: contentHash)
            }
            let aheadMs = atMs &+ Self.usualLifeMs &- expiryMs
            room.write(varint: seq &- m)
            room.write(varint: (aheadMs << 1) ^ (0 &- (aheadMs >> 63)))
            room.write(fixed: UInt32(truncatingIfNeeded: contentHash))
        }
    }
}
