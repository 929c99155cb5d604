import Bytes

/// A ``Command`` about who is in and who may reach whom.
package enum PeopleCommand: Equatable, Sendable {
    /// Registers a user whose account differs from the defaults. Partition: the user.
    case admit(NewAccount, Account)
    /// Partition: the user.
    case account(UserID, AccountChange)
    /// Partition: the pair.
    case relate(pair: ConversationID, by: UserID, peer: UserID, RelationChange)
    /// Partition: the group.
    case join(UserID, Admission, isGuest: Bool)
    /// Changes a member's own settings; nil forgets them. Partition: the conversation.
    case setOwn(ConversationID, UserID, OwnSettings?)
    /// Erases the next messages of a deleted account. Partition: the conversation.
    case eraseMessages(ConversationID, of: UserID)
    /// The meta shard's.
    case server(ServerChange)
    /// A member leaves. If they own the group, the first of the heirs who is still there owns it
    /// from then on. Partition: the group.
    case leave(ConversationID, UserID, heirs: [UserID])
    /// An operator makes a member one of the owners. Partition: the group.
    case nameOwner(ConversationID, UserID)
    /// An operator erases a message, if this user wrote it. Partition: the conversation.
    case eraseReported(ConversationID, EntrySequence, of: UserID)
    /// Indexes the mentions in messages of earlier levels. Partition: the conversation.
    case indexMentions(ConversationID, [EntrySequence])
    /// Notes how far that has come in the shard of a slot.
    case moveMentionCursor(Slot, MentionCursor)
    /// Deletes a conversation for everybody. Partition: the conversation.
    case delete(ConversationID, by: UserID)
    /// Does the next step of that, which blanks entries up to a seq, or with 0 dismisses members.
    /// Partition: the conversation.
    case purge(ConversationID, upTo: EntrySequence)
    /// Partition: the user.
    case secondFactor(UserID, SecondFactorChange)

    var slot: Slot {
        switch self {
        case .admit(let new, _): new.user.slot
        case .account(let user, _), .secondFactor(let user, _): user.slot
        case .join(_, let admission, _): admission.conversation.slot
        case .relate(let conversation, _, _, _), .setOwn(let conversation, _, _),
            .eraseMessages(let conversation, _), .leave(let conversation, _, _),
            .nameOwner(let conversation, _), .eraseReported(let conversation, _, _),
            .indexMentions(let conversation, _), .delete(let conversation, _),
            .purge(let conversation, _):
            conversation.slot
        case .moveMentionCursor(let slot, _): slot
        case .server: Slot(rawValue: 0)
        }
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .admit(try reader.read(), try Account(from: &reader))
        case 2: self = .account(try reader.readID(), try AccountChange(from: &reader))
        case 3:
            self = .relate(
                pair: try reader.readID(), by: try reader.readID(), peer: try reader.readID(),
                try RelationChange(from: &reader))
        case 4:
            self = .join(
                try reader.readID(), try Admission(from: &reader), isGuest: try reader.readFlag())
        case 5:
            self = .setOwn(
                try reader.readID(), try reader.readID(),
                try reader.readFlag() ? try OwnSettings(from: &reader) : nil)
        case 6: self = .eraseMessages(try reader.readID(), of: try reader.readID())
        case 7: self = .server(try ServerChange(from: &reader))
        case 8:
            self = .leave(try reader.readID(), try reader.readID(), heirs: try reader.readIDs())
        case 9: self = .nameOwner(try reader.readID(), try reader.readID())
        case 10:
            self = .eraseReported(
                try reader.readID(), try reader.readVarint(), of: try reader.readID())
        case 11: self = .indexMentions(try reader.readID(), try reader.readVarints())
        case 12:
            let (start, slot) = (reader.offset, try reader.readVarint())
            guard slot < Slot.count else { throw .invalid(offset: start, what: "slot") }
            self = .moveMentionCursor(
                Slot(rawValue: UInt16(slot)), try MentionCursor(from: &reader))
        case 13: self = .delete(try reader.readID(), by: try reader.readID())
        case 14: self = .purge(try reader.readID(), upTo: try reader.readVarint())
        case 15: self = .secondFactor(try reader.readID(), try SecondFactorChange(from: &reader))
        default: throw .invalid(offset: reader.offset - 1, what: "people command")
        }
    }

    private var kind: UInt8 {
        switch self {
        case .admit: 1
        case .account: 2
        case .relate: 3
        case .join: 4
        case .setOwn: 5
        case .eraseMessages: 6
        case .server: 7
        case .leave: 8
        case .nameOwner: 9
        case .eraseReported: 10
        case .indexMentions: 11
        case .moveMentionCursor: 12
        case .delete: 13
        case .purge: 14
        case .secondFactor: 15
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(kind)
        switch self {
        case .admit(let new, let account):
            new.write(to: &writer)
            account.write(to: &writer)
        case .account(let user, let change):
            writer.write(id: user)
            change.write(to: &writer)
        case .relate(let pair, let user, let peer, let change):
            writer.write(id: pair)
            writer.write(id: user)
            writer.write(id: peer)
            change.write(to: &writer)
        case .join(let user, let admission, let isGuest):
            writer.write(id: user)
            admission.write(to: &writer)
            writer.write(flag: isGuest)
        case .setOwn(let conversation, let user, let settings):
            writer.write(id: conversation)
            writer.write(id: user)
            writer.write(flag: settings != nil)
            settings?.write(to: &writer)
        case .eraseMessages(let conversation, let user), .nameOwner(let conversation, let user),
            .delete(let conversation, let user):
            writer.write(id: conversation)
            writer.write(id: user)
        case .purge(let conversation, let seq):
            writer.write(id: conversation)
            writer.write(varint: seq)
        case .secondFactor(let user, let change):
            writer.write(id: user)
            change.write(to: &writer)
        case .server(let change): change.write(to: &writer)
        case .leave(let group, let user, let heirs):
            writer.write(id: group)
            writer.write(id: user)
            writer.write(ids: heirs)
        case .eraseReported(let conversation, let seq, let user):
            writer.write(id: conversation)
            writer.write(varint: seq)
            writer.write(id: user)
        case .indexMentions(let conversation, let seqs):
            writer.write(id: conversation)
            writer.write(varints: seqs)
        case .moveMentionCursor(let slot, let cursor):
            writer.write(varint: UInt64(slot.rawValue))
            cursor.write(to: &writer)
        }
    }
}
