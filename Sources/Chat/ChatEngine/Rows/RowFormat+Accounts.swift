import Bytes
import ChatModel

/// A user's public side.
struct ProfileRow: StoredRow, PortableRecord {
    var name: String
    var displayName: String
    var avatar = ""
    var isLastSeenVisible = true
    /// When the shown name or the picture was last changed, if since version 0.1.0.
    var changedMs: Milliseconds?

    static var blank: Self { Self(name: "", displayName: "") }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("name", &name, shown: \.asText)
        try coder.field("displayName", &displayName, shown: \.asText)
        try coder.field("avatar", &avatar, shown: \.asBlob)
        try coder.field("isLastSeenVisible", &isLastSeenVisible)
        try coder.field("changedMs", &changedMs, as: .zeroForNil(.trailing), shown: \.?.asTime)
    }
}

/// A signed-in device; revoking deletes the row.
struct DeviceRow: StoredRow, PortableRecord {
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

    private var hasSecrets: Bool { needsSecret || !secretHashes.isEmpty }

    /// When it was last used, to a day.
    var lastUsedMs: Milliseconds { usedAtMs ?? createdAtMs }

    /// Whether a use now is worth noting: a day after the last, or when that is still to come.
    func isUseNews(at nowMs: Milliseconds) -> Bool {
        max(nowMs, lastUsedMs) - min(nowMs, lastUsedMs) >= 86_400_000
    }

    static var blank: Self { Self(createdAtMs: 0, name: "") }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&createdAtMs)
        try coder.field("name", &name, shown: \.asText)
        coder.show(["createdAtMs": createdAtMs.asTime])
        guard coder.goesOn(if: usedAtMs != nil || hasSecrets) else { return }
        try coder.field("usedAtMs", &usedAtMs, as: .zeroForNil(), shown: \.?.asTime)
        guard coder.goesOn(if: hasSecrets) else {
            return try coder.require(usedAtMs != nil, "end of a row")
        }
        try coder.field("needsSecret", &needsSecret) { $0 ? .flag(true) : nil }
        try coder.field("secrets", &secretHashes, as: .list(of: .raw(16), max: Self.secretsMax)) {
            UInt64($0.count).unlessZero
        }
        try coder.require(hasSecrets, "end of a row")
    }
}

/// A conversation in a user's list.
struct FeedRow: StoredRow, PortableRecord {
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

    static var blank: Self { Self(head: 0, m: 0, change: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("position", &position)
        try coder.field("head", &head)
        try coder.field("m", &m)
        try coder.field("change", &change)
        try coder.field("leftSeq", &leftSeq)
        try coder.field("isLarge", &isLarge)
        try coder.field("turn", &turn, as: .trailing)
    }
}

// These types of the model have the same bytes in commands and in rows.
extension Account: StoredRow {}
extension BlobFate: StoredRow {}
extension BlobRecord: StoredRow {}
extension BotSettings: StoredRow {}
extension ClusterKey: StoredRow {}
extension ClusterMap: StoredRow {}
extension Grant: StoredRow {}
extension GroupProfile: StoredRow {}
extension Invitation: StoredRow {}
extension MentionCursor: StoredRow {}
extension OwnSettings: StoredRow {}
extension PushCursor: StoredRow {}
extension Report: StoredRow {}
extension RetentionPolicy: StoredRow {}
