import Bytes
import ChatModel

/// A user's public side.
struct ProfileRow: StoredRow {
    var name: String
    var displayName: String
    var avatar = ""
    var isLastSeenVisible = true
    /// When the shown name or the picture was last changed, if since version 0.1.0.
    var changedMs: Milliseconds?

    static func read(_ reader: inout ByteReader) throws -> Self {
        var row = ProfileRow(
            name: try reader.readText(), displayName: try reader.readText(),
            avatar: try reader.readText(), isLastSeenVisible: try reader.readFlag())
        row.changedMs = try RowFormat.readRest(&reader)
        return row
    }

    func write(to writer: inout ByteWriter) {
        writer.write(text: name)
        writer.write(text: displayName)
        writer.write(text: avatar)
        writer.write(flag: isLastSeenVisible)
        if let changedMs { writer.write(varint: changedMs) }
    }
}

/// A signed-in device; revoking deletes the row.
struct DeviceRow: StoredRow {
    var createdAtMs: Milliseconds
    var name: String
    /// The last use that was noted.
    var usedAtMs: Milliseconds?
    /// False for a device from before level 5, whose token may be only signed.
    var needsSecret: Bool = false
    /// The hashes of the secrets in its tokens, oldest first. An older device gets another each
    /// time that it exchanges its signed token, which several of its processes may do.
    var secretHashes: [[UInt8]] = []

    static let secretsMax: Int = 16

    /// When it was last used, to a day.
    var lastUsedMs: Milliseconds { usedAtMs ?? createdAtMs }

    /// Whether a use now is worth noting: a day after the last, or when that is still to come.
    func isUseNews(at nowMs: Milliseconds) -> Bool {
        max(nowMs, lastUsedMs) - min(nowMs, lastUsedMs) >= 86_400_000
    }

    static func read(_ reader: inout ByteReader) throws -> Self {
        var row = DeviceRow(
            createdAtMs: try reader.readVarint(), name: try reader.readText())
        if reader.remaining == 0 { return row }
        let (start, usedAtMs) = (reader.offset, try reader.readVarint())
        row.usedAtMs = usedAtMs == 0 ? nil : usedAtMs
        if reader.remaining == 0, usedAtMs > 0 { return row }
        row.needsSecret = try reader.readFlag()
        for _ in 0..<(try reader.readCount(max: secretsMax)) {
            row.secretHashes.append(Array(try reader.readRaw(16)))
        }
        guard row.needsSecret || !row.secretHashes.isEmpty else {
            throw DecodeError.invalid(offset: start, what: "end of a row")
        }
        return row
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: createdAtMs)
        writer.write(text: name)
        guard needsSecret || !secretHashes.isEmpty else {
            if let usedAtMs { writer.write(varint: usedAtMs) }
            return
        }
        writer.write(varint: usedAtMs ?? 0)
        writer.write(flag: needsSecret)
        writer.write(varint: UInt64(secretHashes.count))
        for hash in secretHashes { writer.write(raw: hash) }
    }
}

/// A conversation in a user's list.
struct FeedRow: StoredRow {
    /// Its place among the user's changes; 0 above level 1.
    var position: UInt64 = 0
    var head: EntrySequence
    var m: MessageNumber
    /// The conversation's change counter that the row has heard of.
    var change: UInt64
    var leftSeq: EntrySequence?
    /// The conversation has its row in the index of large ones, which only level 1 writes.
    var isLarge = false
    /// Of the user's shard, when the row was written.
    var turn: Turn = 0

    static func read(_ reader: inout ByteReader) throws -> Self {
        FeedRow(
            position: try reader.readVarint(), head: try reader.readVarint(),
            m: try reader.readVarint(), change: try reader.readVarint(),
            leftSeq: try reader.readOptionalVarint(), isLarge: try reader.readFlag(),
            turn: try RowFormat.readRest(&reader) ?? 0)
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: position)
        writer.write(varint: head)
        writer.write(varint: m)
        writer.write(varint: change)
        writer.write(optionalVarint: leftSeq)
        writer.write(flag: isLarge)
        if turn > 0 { writer.write(varint: turn) }
    }
}

extension BlobRecord: StoredRow {
    static func read(_ reader: inout ByteReader) throws -> Self {
        try CommandCodec.readBlob(&reader)
    }

    func write(to writer: inout ByteWriter) { CommandCodec.write(self, to: &writer) }
}

/// A type of the model that has the same bytes in commands and in rows.
protocol ModelRow: StoredRow {
    init(from reader: inout ByteReader) throws
}

extension ModelRow {
    static func read(_ reader: inout ByteReader) throws -> Self { try Self(from: &reader) }
}

extension Account: ModelRow {}
extension BlobFate: ModelRow {}
extension BotSettings: ModelRow {}
extension ClusterKey: ModelRow {}
extension ClusterMap: ModelRow {}
extension Grant: ModelRow {}
extension GroupProfile: ModelRow {}
extension Invitation: ModelRow {}
extension MentionCursor: ModelRow {}
extension OwnSettings: ModelRow {}
extension PushCursor: ModelRow {}
extension Report: ModelRow {}
extension RetentionPolicy: ModelRow {}
