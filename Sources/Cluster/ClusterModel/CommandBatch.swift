package import Bytes

/// The payload of one Raft entry: commands of one shard, in order, and the leader's time.
package struct CommandBatch: Equatable, Sendable {
    /// The leader's clock when it proposed the batch. Apply uses the larger of this and the shard's
    /// last stamp.
    package var stampMs: Milliseconds
    /// By which rules the leader wants it applied. Apply uses the larger of this and the shard's.
    package var level: ShardLevel
    /// The encoded commands, which only the state machine can read.
    package var commands: CommandList

    /// A batch of encoded commands.
    package init(stampMs: Milliseconds, level: ShardLevel = .first, commands: CommandList) {
        self.stampMs = stampMs
        self.level = level
        self.commands = commands
    }

    /// The bytes of the batch; the layout is in docs/formats/commands.md.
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
        guard level.rawValue > 0 else { throw .invalid(offset: 0, what: "level") }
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
