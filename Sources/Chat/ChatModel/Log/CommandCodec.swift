import Bytes

/// Bytes of a ``Command`` in the replicated log, and of a ``CommandBatch``.
///
/// A later release adds fields under a higher version and still reads the lower ones. Versions
/// above its own are refused: replicas that interpreted an entry differently would diverge.
///
/// Layout: docs/formats/commands.md.
package enum CommandCodec {
    static let version: UInt8 = 1

    /// The bytes of `command`.
    package static func encode(_ command: Command) -> [UInt8] {
        var capacity = 128
        if case .message(_, _, _, let change) = command {
            capacity += change.content?.byteCount ?? 0
        }
        var writer = ByteWriter(capacity: capacity)
        writer.write(kind(of: command))
        writer.write(version)
        switch command {
        case .createAccount(let account): account.write(to: &writer)
        case .openDevice(let user, let device, let name):
            writer.write(id: user)
            writer.write(id: device)
            writer.write(text: name)
        case .useDevice(let user, let device), .revokeDevice(let user, let device):
            writer.write(id: user)
            writer.write(id: device)
        case .updateProfile(let user, let change):
            writer.write(id: user)
            change.write(to: &writer)
        case .createDirect(let conversation, let by, let peer):
            writer.write(id: conversation)
            writer.write(id: by)
            writer.write(id: peer)
        case .createGroup(let group):
            writer.write(id: group.conversation)
            writer.write(id: group.creator)
            writer.write(ids: group.members)
            writer.write(text: group.title)
        case .registerBlob(let blob): blob.write(to: &writer)
        case .retireBlob(let blob): writer.write(id: blob)
        case .setFate(let blob, let fate):
            writer.write(id: blob)
            fate.write(to: &writer)
        case .held(let untilMs, let command):
            writer.write(varint: untilMs)
            writer.write(raw: encode(command))
        case .withBots(let bots, let command):
            writer.write(ids: bots)
            writer.write(raw: encode(command))
        case .program(let command): command.write(to: &writer)
        case .setMap(let map): map.write(to: &writer)
        case .people(let command): command.write(to: &writer)
        case .push(let command): command.write(to: &writer)
        case .encryption(let command): command.write(to: &writer)
        case .setLastSeenBatch(let rows): rows.write(to: &writer)
        case .setKey(let key): key.write(to: &writer)
        case .setNodeSettings(let settings): settings.write(to: &writer)
        case .addDeviceSecret(let user, let device, let hash):
            writer.write(id: user)
            writer.write(id: device)
            writer.write(raw: hash)
        case .split(let step, let split):
            writer.write(step.rawValue)
            split.write(to: &writer)
        case .setLastSeen(let user, let atMs):
            writer.write(id: user)
            writer.write(varint: atMs)
        case .touchFeed(let user, let touch):
            writer.write(id: user)
            touch.write(to: &writer)
        case .message, .changeMembers, .setTitle, .setGroupProfile, .setRule, .mark, .clearWork,
            .retention, .imported, .markPart:
            writeInConversation(command, to: &writer)
        }
        return writer.bytes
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

    private static func kind(of command: Command) -> UInt8 {
        switch command {
        case .createAccount: 1
        case .openDevice: 2
        case .revokeDevice: 3
        case .updateProfile: 4
        case .createDirect: 5
        case .createGroup: 6
        case .message(_, _, _, let change): change.kind
        case .changeMembers: 10
        case .setTitle: 11
        case .mark: 12
        case .touchFeed: 13
        case .clearWork: 14
        case .registerBlob: 15
        case .setLastSeen: 16
        case .setMap: 17
        case .setKey: 18
        case .useDevice: 19
        case .setRule: 20
        case .retireBlob: 21
        case .people: 23
        case .setFate: 24
        case .held: 25
        case .push: 26
        case .setGroupProfile: 27
        case .retention: 28
        case .imported: 29
        case .encryption: 30
        case .setLastSeenBatch: 31
        case .program: 32
        case .withBots: 33
        case .split: 34
        case .markPart: 35
        case .addDeviceSecret: 36
        case .setNodeSettings: 37
        }
    }

    private static func writeInConversation(_ command: Command, to writer: inout ByteWriter) {
        switch command {
        case .message(let conversation, let peer, let by, let change):
            writer.write(id: conversation)
            if case .send = change {
                writer.write(flag: peer != nil)
                if let peer { writer.write(id: peer) }
            }
            writer.write(id: by.user)
            writer.write(id: by.cid)
            change.write(to: &writer)
        case .changeMembers(let conversation, let by, let users, let role):
            writer.write(id: conversation)
            writer.write(id: by)
            writer.write(ids: users)
            writer.write(role?.rawValue ?? 0)
        case .setTitle(let conversation, let by, let title):
            writer.write(id: conversation)
            writer.write(id: by)
            writer.write(text: title)
        case .setGroupProfile(let conversation, let by, let change):
            writer.write(id: conversation)
            writer.write(id: by)
            change.write(to: &writer)
        case .setRule(let conversation, let by, let rule):
            writer.write(id: conversation)
            writer.write(id: by)
            writer.write(rule.byte)
        case .mark(let conversation, let user, let delivered, let read):
            writer.write(id: conversation)
            writer.write(id: user)
            writer.write(varint: delivered)
            writer.write(varint: read)
        case .markPart(let conversation, let user, let change):
            writer.write(id: conversation)
            writer.write(id: user)
            change.write(to: &writer)
        case .clearWork(let conversation, let work, let change):
            writer.write(id: conversation)
            writer.write(work.rawValue)
            writer.write(varint: change)
        case .retention(let conversation, let change):
            writer.write(id: conversation)
            change.write(to: &writer)
        case .imported(let conversation, let change):
            writer.write(id: conversation)
            change.write(to: &writer)
        default: preconditionFailure("a command outside any conversation")
        }
    }

    /// Commands that wrap another nest only in the order of their kinds, which bounds the depth.
    private static func read(
        _ reader: inout ByteReader, inside wrapper: UInt8 = 0
    ) throws(DecodeError) -> Command {
        let kind = try reader.readByte()
        guard try reader.readByte() == version else {
            throw .invalid(offset: 1, what: "command version")
        }
        switch kind {
        case 1: return .createAccount(try reader.read())
        case 2:
            return .openDevice(
                user: try reader.readID(), device: try reader.readID(), name: try reader.readText())
        case 3: return .revokeDevice(user: try reader.readID(), device: try reader.readID())
        case 4:
            return .updateProfile(
                user: try reader.readID(), change: try reader.read())
        case 5:
            return .createDirect(
                conversation: try reader.readID(), by: try reader.readID(),
                peer: try reader.readID())
        case 6:
            return .createGroup(
                NewGroup(
                    conversation: try reader.readID(), creator: try reader.readID(),
                    members: try reader.readIDs(), title: try reader.readText()))
        case 13:
            return .touchFeed(user: try reader.readID(), touch: try reader.read())
        case 15: return .registerBlob(try reader.read())
        case 16: return .setLastSeen(user: try reader.readID(), atMs: try reader.readVarint())
        case 17: return .setMap(try ClusterMap(from: &reader))
        case 18: return .setKey(try ClusterKey(from: &reader))
        case 19: return .useDevice(user: try reader.readID(), device: try reader.readID())
        case 21: return .retireBlob(try reader.readID())
        case 23: return .people(try PeopleCommand(from: &reader))
        case 24: return .setFate(try reader.readID(), try BlobFate(from: &reader))
        case 25 where wrapper >= kind, 33 where wrapper >= kind:
            throw .invalid(offset: reader.offset - 2, what: "command kind")
        case 25: return .held(untilMs: try reader.readVarint(), try read(&reader, inside: kind))
        case 26: return .push(try PushCommand(from: &reader))
        case 30: return .encryption(try EncryptionCommand(from: &reader))
        case 31: return .setLastSeenBatch(try reader.read())
        case 32: return .program(try ProgramCommand(from: &reader))
        case 33: return .withBots(try reader.readIDs(), try read(&reader, inside: kind))
        case 34: return .split(try reader.readCase(), try Split(from: &reader))
        case 36:
            return .addDeviceSecret(
                user: try reader.readID(), device: try reader.readID(),
                hash: Array(try reader.readRaw(16)))
        case 37: return .setNodeSettings(try NodeSettings(from: &reader))
        default: return try readInConversation(kind, &reader)
        }
    }

    private static func readInConversation(
        _ kind: UInt8, _ reader: inout ByteReader
    ) throws(DecodeError) -> Command {
        let conversation = try reader.readID(ConversationID.self)
        switch kind {
        case 10:
            let by = try reader.readID(UserID.self)
            let users = try reader.readIDs(UserID.self)
            let start = reader.offset
            let byte = try reader.readByte()
            let role = Role(rawValue: byte)
            guard byte == 0 || role != nil else { throw .invalid(offset: start, what: "role") }
            return .changeMembers(conversation: conversation, by: by, users: users, role: role)
        case 11:
            return .setTitle(
                conversation: conversation, by: try reader.readID(), title: try reader.readText())
        case 12:
            return .mark(
                conversation: conversation, user: try reader.readID(),
                delivered: try reader.readVarint(), read: try reader.readVarint())
        case 20:
            let by = try reader.readID(UserID.self)
            guard let rule = GroupRule(byte: try reader.readByte()) else {
                throw .invalid(offset: reader.offset - 1, what: "rule")
            }
            return .setRule(conversation: conversation, by: by, rule)
        case 27:
            return .setGroupProfile(
                conversation: conversation, by: try reader.readID(), try GroupProfile(from: &reader)
            )
        case 28: return .retention(conversation, try RetentionChange(from: &reader))
        case 29: return .imported(conversation, try ImportChange(from: &reader))
        case 35:
            return .markPart(
                conversation: conversation, user: try reader.readID(), try MarkChange(from: &reader)
            )
        case 14:
            let start = reader.offset
            guard let work = WorkKind(rawValue: try reader.readByte()) else {
                throw .invalid(offset: start, what: "work kind")
            }
            return .clearWork(
                conversation: conversation, work: work, change: try reader.readVarint())
        default:
            let hasPeer = kind == MessageChange.sendKind ? try reader.readFlag() : false
            return .message(
                in: conversation, peer: hasPeer ? try reader.readID() : nil,
                by: Author(user: try reader.readID(), cid: try reader.readID()),
                try MessageChange(kind: kind, from: &reader))
        }
    }
}

extension CommandBatch {
    /// A batch of commands, encoded here.
    package init(stampMs: Milliseconds, level: ShardLevel = .first, _ commands: [Command]) {
        let encoded = CommandList(commands.map(CommandCodec.encode))
        self.init(stampMs: stampMs, level: level, commands: encoded)
    }
}
