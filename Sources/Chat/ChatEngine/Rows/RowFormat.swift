import Bytes
import ChatModel

/// Values of the rows that ``KeySchema`` places; ``EntryCodec`` has those of entries. Fields that
/// later releases added are at the end of a row and absent where they say nothing, so older rows
/// stay valid.
///
/// Layout: docs/formats/rows.md.
enum RowFormat {
    static let version: UInt8 = 1

    /// What stands at the end of a row only when it is not 0.
    static func readRest(_ reader: inout ByteReader) throws(DecodeError) -> UInt64? {
        reader.remaining > 0 ? try reader.readAboveZero() : nil
    }

    static func expectVersion(_ reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        guard try reader.readByte() == version else {
            throw .invalid(offset: start, what: "row version")
        }
    }
}

/// A row's value: the version, then its fields.
protocol StoredRow: Portable, Equatable {
    /// False for a row that places the version among its fields.
    static var startsWithVersion: Bool { get }
}

extension StoredRow {
    static var startsWithVersion: Bool { true }

    init(decoding bytes: [UInt8]) throws {
        self = try bytes.withUnsafeBytes { try Self(decodingRaw: $0) }
    }

    init(decodingRaw bytes: UnsafeRawBufferPointer) throws {
        var reader = ByteReader(bytes)
        if Self.startsWithVersion { try RowFormat.expectVersion(&reader) }
        try self.init(from: &reader)
        try reader.expectEnd()
    }

    func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: 96)
        encode(to: &writer)
        return writer.bytes
    }

    func encode(to writer: inout ByteWriter) {
        if Self.startsWithVersion { writer.write(RowFormat.version) }
        write(to: &writer)
    }
}

/// What a conversation is and how far it has come.
struct HeadRow: StoredRow {
    var kind: ConversationKind
    /// The last seq; 0 before the first entry.
    var seq: EntrySequence = 0
    var m: MessageNumber = 0
    /// Counts the changes of this row.
    var change: UInt64 = 0
    /// Of the last change that all members must hear of: an entry, or a mark in a small group.
    var turn: Turn = 0
    /// It was made above level 1, so all its dedup rows have the short form.
    var hasOnlyShortDedup = false
    var memberCount: UInt64 = 0
    var ownerCount: UInt64 = 0
    var createdBy: UserID
    /// Stamp of the newest entry, or of the creation.
    var lastAtMs: Milliseconds
    var title: String
    /// Whoever joins may read from this entry on.
    var openSince: EntrySequence?
    /// What was written while the clock was wrong.
    var eras = EntryEras()
    /// Everyone but guests can find, read and join it. Its history is open, too.
    var isOpen = false
    var isAdminsOnly = false
    /// Even if only admins write, all members reply in threads.
    var letsMembersReply = false
    /// By how much the newest entry's time is ahead of inner time, wrapping.
    var driftMs: Milliseconds = 0
    /// Nil unless the conversation is encrypted.
    var keyEpoch: NewestKeyEpoch?

    private static let open: UInt8 = 0x80
    private static let adminsOnly: UInt8 = 0x40
    private static let drifted: UInt8 = 0x20
    private static let turned: UInt8 = 0x10
    private static let shortDedup: UInt8 = 0x08
    private static let encrypted: UInt8 = 0x04
    /// All flags are taken, so a group that lets members reply has this in place of its kind.
    private static let groupWithReplies: UInt8 = 3

    /// Whether members see each other's marks.
    func isSmall(_ limits: Limits) -> Bool {
        memberCount <= UInt64(clamping: limits.smallGroupMembers)
    }
}

extension HeadRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        let bits = try reader.readByte()
        let flags =
            Self.open | Self.adminsOnly | Self.drifted | Self.turned | Self.shortDedup
            | Self.encrypted
        let letsMembersReply = bits & ~flags == Self.groupWithReplies
        guard let kind = letsMembersReply ? .group : ConversationKind(rawValue: bits & ~flags)
        else {
            throw .invalid(offset: 1, what: "conversation kind")
        }
        let (seq, m, change) = (
            try reader.readVarint(), try reader.readVarint(), try reader.readVarint()
        )
        let counts = (try reader.readVarint(), try reader.readVarint())
        self.init(
            kind: kind, createdBy: try reader.readID(), lastAtMs: try reader.readVarint(),
            title: try reader.readText())
        (self.seq, self.m, self.change) = (seq, m, change)
        (memberCount, ownerCount) = counts
        self.letsMembersReply = letsMembersReply
        (isOpen, isAdminsOnly) = (bits & Self.open != 0, bits & Self.adminsOnly != 0)
        guard self.m <= self.seq else { throw .invalid(offset: 3, what: "m") }
        hasOnlyShortDedup = bits & Self.shortDedup != 0
        if bits & Self.drifted != 0 { driftMs = try reader.readAboveZero() }
        if bits & Self.turned != 0 { turn = try reader.readAboveZero() }
        if bits & Self.encrypted != 0 { keyEpoch = try NewestKeyEpoch(from: &reader) }
        if reader.remaining == 0 { return }
        let openSince = try reader.readVarint()
        self.openSince = openSince > 0 ? openSince : nil
        if reader.remaining > 0 || openSince == 0 { eras = try reader.read() }
    }

    func write(to writer: inout ByteWriter) {
        let kindBits = letsMembersReply ? Self.groupWithReplies : kind.rawValue
        let bits: UInt8 =
            kindBits | (isOpen ? Self.open : 0) | (isAdminsOnly ? Self.adminsOnly : 0)
            | (driftMs != 0 ? Self.drifted : 0) | (turn != 0 ? Self.turned : 0)
            | (hasOnlyShortDedup ? Self.shortDedup : 0) | (keyEpoch != nil ? Self.encrypted : 0)
        writer.write(atMost: 17 + 6 * ByteRoom.varintBytesMax) { room in
            room.write(bits)
            room.write(varint: seq)
            room.write(varint: m)
            room.write(varint: change)
            room.write(varint: memberCount)
            room.write(varint: ownerCount)
            room.write(high: createdBy.high, low: createdBy.low)
            room.write(varint: lastAtMs)
        }
        writer.write(text: title)
        if driftMs != 0 { writer.write(varint: driftMs) }
        if turn != 0 { writer.write(varint: turn) }
        keyEpoch?.write(to: &writer)
        if openSince != nil || !eras.isEmpty { writer.write(varint: openSince ?? 0) }
        if !eras.isEmpty { eras.write(to: &writer) }
    }
}

/// One who is, or was, a member.
struct MemberRow: StoredRow {
    var role: Role
    /// The entry that made them a member (direct: 1).
    var joinedSeq: EntrySequence
    /// The first seq they may read: the first entry of the command that made them a member.
    var floor: EntrySequence
    /// Messages below the floor: what they need not have read.
    var joinedM: MessageNumber
    /// Set when they are no longer: their own last membership entry.
    var left: LeftMark?
    /// False while others have only put them there.
    var hasTakenPart = true
    /// What they may read of the time before the floor.
    var earlier = Stretches()
    var isGuest = false
    /// They were removed after they had left, so no entry tells of it.
    var isBarred = false
    /// Nil for a person.
    var program: ProgramKind?

    struct LeftMark: Equatable {
        var seq: EntrySequence
        var m: MessageNumber
        /// Members before they went; 0 when that was not kept.
        var memberCount: UInt64 = 0
    }

    /// Others who are there see them come and go.
    var isContact: Bool { left == nil && hasTakenPart }

    /// All that they may read of a conversation that ends at `head`.
    func stretches(upTo head: EntrySequence) -> Stretches {
        var all = earlier
        all.append(floor, through: left?.seq ?? head)
        return all
    }

    /// Their marks: the stored ones, but never below what their floor spares them.
    func marks(stored: consuming MarkRow?) -> MarkRow {
        let spared = floor &- 1
        guard var row = stored else {
            return MarkRow(delivered: spared, read: spared, readM: joinedM)
        }
        row.delivered = max(row.delivered, spared)
        if row.read < spared {
            (row.read, row.readM, row.threads) = (spared, joinedM, nil)
            (row.own, row.ownReplies) = (0, 0)
        }
        return row
    }

    /// What they hear of while they are there.
    var reach: Audience.Reach { Audience.Reach(first: floor, earlier: earlier) }

    private static let notTakenPart: UInt8 = 0x80
    private static let guest: UInt8 = 0x40
    private static let barred: UInt8 = 0x20
    private static let programShift: UInt8 = 3
}

extension MemberRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        let roles = try reader.readByte()
        let program = roles >> Self.programShift & 3
        guard let role = Role(rawValue: roles & 7), program < 3 else {
            throw .invalid(offset: 1, what: "role")
        }
        self.init(
            role: role, joinedSeq: try reader.readVarint(),
            floor: try reader.readVarint(), joinedM: try reader.readVarint())
        guard floor >= 1, floor <= joinedSeq else {
            throw .invalid(offset: 2, what: "floor")
        }
        hasTakenPart = roles & Self.notTakenPart == 0
        isGuest = roles & Self.guest != 0
        isBarred = roles & Self.barred != 0
        self.program = ProgramKind(rawValue: program)
        let start = reader.offset
        let left = try reader.readByte()
        guard left <= 2 else { throw .invalid(offset: start, what: "left") }
        if left > 0 {
            self.left = LeftMark(
                seq: try reader.readVarint(), m: try reader.readVarint(),
                memberCount: left == 2 ? try reader.readVarint() : 0)
        }
        if reader.remaining > 0 {
            earlier = try Self.readEarlier(&reader, below: floor)
        }
    }

    private static func readEarlier(
        _ reader: inout ByteReader, below floor: EntrySequence
    ) throws(DecodeError) -> Stretches {
        let start = reader.offset
        var ranges: [ClosedRange<EntrySequence>] = []
        for _ in 0..<(try reader.readCount(max: Stretches.countMax)) {
            let (first, last) = (try reader.readVarint(), try reader.readVarint())
            guard first >= 1, first <= last, last < floor else {
                throw DecodeError.invalid(offset: start, what: "earlier entries")
            }
            ranges.append(first...last)
        }
        guard let earlier = Stretches(stored: ranges), !ranges.isEmpty else {
            throw DecodeError.invalid(offset: start, what: "earlier entries")
        }
        return earlier
    }

    func write(to writer: inout ByteWriter) {
        writer.write(
            role.rawValue | (hasTakenPart ? 0 : Self.notTakenPart) | (isGuest ? Self.guest : 0)
                | (isBarred ? Self.barred : 0) | (program?.rawValue ?? 0) << Self.programShift)
        writer.write(varint: joinedSeq)
        writer.write(varint: floor)
        writer.write(varint: joinedM)
        if let left {
            writer.write(UInt8(left.memberCount > 0 ? 2 : 1))
            writer.write(varint: left.seq)
            writer.write(varint: left.m)
            if left.memberCount > 0 { writer.write(varint: left.memberCount) }
        } else {
            writer.write(UInt8(0))
        }
        if earlier.ranges.isEmpty { return }
        writer.write(varint: UInt64(earlier.ranges.count))
        for range in earlier.ranges {
            writer.write(varint: range.lowerBound)
            writer.write(varint: range.upperBound)
        }
    }
}

/// The sender of an erased message.
extension Identifier: StoredRow {}
/// Last seen, a work row's change, a feed's head at level 1.
extension UInt64: StoredRow {}
/// A former title.
extension String: StoredRow {}
