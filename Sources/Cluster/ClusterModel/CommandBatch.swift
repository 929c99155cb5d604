package import Bytes

/// Which rules a shard is applied by. The number rises when every node of the cluster can go by the
/// next ones, and never falls. Docs: decisions/0024-levels.md.
package struct ShardLevel: RawRepresentable, Comparable, Sendable {
    /// Its number, from 1.
    package let rawValue: UInt8

    /// The level of a number, which may be a later release's.
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// That of the first release.
    package static let first = ShardLevel(rawValue: 1)
    /// Rows keep nothing that was edited away or erased. They tell what stood when somebody left,
    /// and who was only put into a conversation.
    package static let discreet = ShardLevel(rawValue: 2)
    /// The rules of release 0.4.0.
    package static let careful = ShardLevel(rawValue: 3)
    /// The rules that came after release 0.4.0. They may still change.
    package static let sturdy = ShardLevel(rawValue: 4)
    /// The highest that this program knows.
    package static let newest = sturdy

    /// An older one is lower.
    package static func < (one: Self, other: Self) -> Bool { one.rawValue < other.rawValue }
}

/// The payload of one Raft entry: commands of one shard, in order, and the leader's time.
package struct CommandBatch: Equatable, Sendable {
    /// The leader's clock when it proposed the batch. Apply uses the larger of this and the shard's
    /// last stamp.
    package var stampMs: Milliseconds
    /// By which rules the leader wants it applied. Apply uses the larger of this and the shard's.
    package var level: ShardLevel
    /// What ``CommandCodec`` made of each command; they are decoded at apply.
    package var commands: CommandList

    /// A batch of encoded commands.
    package init(stampMs: Milliseconds, level: ShardLevel = .first, commands: CommandList) {
        self.stampMs = stampMs
        self.level = level
        self.commands = commands
    }

    /// A batch of commands, encoded here.
    package init(stampMs: Milliseconds, level: ShardLevel = .first, _ commands: [Command]) {
        let encoded = CommandList(commands.map(CommandCodec.encode))
        self.init(stampMs: stampMs, level: level, commands: encoded)
    }

    /// The bytes of the batch; the layout is in ``CommandCodec``.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: commands.byteCount + 16)
        writer.write(level.rawValue)
        writer.write(fixed: stampMs)
        commands.write(to: &writer)
        return writer.bytes
    }

    /// The batch of a buffer; throws ``DecodeError`` when the bytes are not one. The commands
    /// themselves are not looked at.
    package init(decoding buffer: UnsafeRawBufferPointer) throws(DecodeError) {
        var reader = ByteReader(buffer)
        let level = ShardLevel(rawValue: try reader.readByte())
        guard level >= .first else { throw .invalid(offset: 0, what: "level") }
        let stampMs = try reader.readFixed(UInt64.self)
        let commands = try CommandList(from: &reader)
        try reader.expectEnd()
        self.init(stampMs: stampMs, level: level, commands: commands)
    }

    /// The batch of an array; throws ``DecodeError`` when the bytes are not one.
    package init(decoding bytes: [UInt8]) throws {
        self = try bytes.withUnsafeBytes { try CommandBatch(decoding: $0) }
    }
}
