import Bytes
package import ChatModel

/// The bytes of a ``Command`` in the replicated log.
///
/// Versions above our own are refused: replicas that interpreted an entry differently would
/// diverge. Layout: docs/formats/commands.md.
package enum CommandCodec {
    /// The bytes that the command's definition names.
    package static func encode(_ command: Command) -> [UInt8] {
        var capacity = 128
        if case .message(_, _, _, let change) = command {
            capacity += change.content?.byteCount ?? 0
        }
        var visitor = CommandVisitor(writingTo: ByteWriter(capacity: capacity))
        try? command.define(&visitor)
        return visitor.writer?.bytes ?? []
    }

    /// The command of `bytes`; throws ``DecodeError`` when they are not one.
    package static func decode(_ bytes: [UInt8]) throws -> Command {
        try bytes.withUnsafeBytes(decode)
    }

    /// The same for a buffer.
    package static func decode(_ bytes: UnsafeRawBufferPointer) throws -> Command {
        var reader = ByteReader(bytes)
        let command = try read(&reader)
        try reader.expectEnd()
        return command
    }

    /// Whether this release can apply all of `commands`.
    package static func isReadable(_ commands: CommandList) -> Bool {
        (try? commands.visit { _ = try decode($0) }) != nil
    }

    /// The conversation of a new message or a mark, without decoding the rest. Nil for all other
    /// commands, and for these inside an envelope.
    static func conversation(ofSendOrMark bytes: UnsafeRawBufferPointer) -> ConversationID? {
        var reader = ByteReader(bytes)
        guard let kind = try? reader.readByte(), kind == 7 || kind == 12 || kind == 35,
            (try? reader.readByte()) == CommandVisitor.version
        else { return nil }
        return try? reader.readID()
    }

    /// The list of all kinds. Envelopes nest only in the order of their kinds, which bounds the
    /// depth.
    private static func read(_ reader: inout ByteReader, inside envelope: UInt8 = 0)
        throws(DecodeError) -> Command
    {
        let kind = try reader.readByte()
        guard try reader.readByte() == CommandVisitor.version else {
            throw reader.unknown("command version")
        }
        switch kind {
        case 1: return .user(try reader.read(UserCommand.createAccount))
        case 2: return .user(try reader.read(UserCommand.openDevice))
        case 3: return .user(try reader.read(UserCommand.revokeDevice))
        case 4: return .user(try reader.read(UserCommand.updateProfile))
        case 5: return .conversation(try reader.read(ConversationCommand.createDirect))
        case 6: return .conversation(try reader.read(ConversationCommand.createGroup))
        case 7, 8, 9, 22:
            return .message(
                in: try reader.readID(), peer: kind == 7 ? try reader.readOptionalID() : nil,
                by: Author(user: try reader.readID(), cid: try reader.readID()),
                try MessageChange(kind: kind, from: &reader))
        case 10:
            return .conversation(
                .changeMembers(
                    conversation: try reader.read(), by: try reader.read(),
                    users: try reader.read(), role: try reader.readOptionalRole()))
        case 11: return .conversation(try reader.read(ConversationCommand.setTitle))
        case 12:
            return .mark(
                conversation: try reader.readID(), user: try reader.readID(),
                delivered: try reader.readVarint(), read: try reader.readVarint())
        case 13: return .feed(try reader.read(FeedCommand.touchFeed))
        case 14: return .feed(try reader.read(FeedCommand.clearWork))
        case 15: return .blob(try reader.read(BlobCommand.registerBlob))
        case 16: return .user(try reader.read(UserCommand.setLastSeen))
        case 17: return .cluster(try reader.read(ClusterCommand.setMap))
        case 18: return .cluster(try reader.read(ClusterCommand.setKey))
        case 19: return .user(try reader.read(UserCommand.useDevice))
        case 20: return .conversation(try reader.read(ConversationCommand.setRule))
        case 21: return .blob(try reader.read(BlobCommand.retireBlob))
        case 23: return .people(try PeopleCommand(from: &reader))
        case 24: return .blob(try reader.read(BlobCommand.setFate))
        case 25 where envelope < kind:
            return .held(untilMs: try reader.read(), try read(&reader, inside: kind))
        case 26: return .push(try PushCommand(from: &reader))
        case 27: return .conversation(try reader.read(ConversationCommand.setGroupProfile))
        case 28: return try reader.read(Command.retention)
        case 29: return try reader.read(Command.imported)
        case 30: return .encryption(try EncryptionCommand(from: &reader))
        case 31: return .user(try reader.read(UserCommand.setLastSeenBatch))
        case 32: return .program(try ProgramCommand(from: &reader))
        case 33 where envelope < kind:
            return .withBots(try reader.read(), try read(&reader, inside: kind))
        case 34: return .cluster(try reader.read(ClusterCommand.split))
        case 35:
            return .markPart(
                conversation: try reader.readID(), user: try reader.readID(),
                try MarkChange(from: &reader))
        case 36:
            return .user(
                .addDeviceSecret(
                    user: try reader.read(), device: try reader.read(),
                    hash: Array(try reader.readRaw(16))))
        case 37: return .cluster(try reader.read(ClusterCommand.setNodeSettings))
        default: throw .invalid(offset: reader.offset - 2, what: "command kind")
        }
    }
}

extension ByteReader {
    fileprivate mutating func readOptionalRole() throws(DecodeError) -> Role? {
        let byte = try readByte()
        guard byte == 0 || Role(rawValue: byte) != nil else { throw unknown("role") }
        return Role(rawValue: byte)
    }
}

extension CommandBatch {
    /// A batch of commands, encoded here.
    package init(stampMs: Milliseconds, level: ShardLevel = .first, _ commands: [Command]) {
        let encoded = CommandList(commands.map(CommandCodec.encode))
        self.init(stampMs: stampMs, level: level, commands: encoded)
    }
}
