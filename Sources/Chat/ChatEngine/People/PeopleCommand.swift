import Bytes
package import ChatModel

/// A ``Command`` about who is in and who may reach whom.
package enum PeopleCommand: Equatable, Sendable {
    /// Registers a user whose account differs from the defaults.
    case admit(NewAccount, Account)
    case account(UserID, AccountChange)
    case relate(pair: ConversationID, by: UserID, peer: UserID, RelationChange)
    case join(UserID, Admission, isGuest: Bool)
    /// Changes a member's own settings; nil forgets them.
    case setOwn(ConversationID, UserID, OwnSettings?)
    /// Erases the next messages of a deleted account.
    case eraseMessages(ConversationID, of: UserID)
    case server(ServerChange)
    /// A member leaves. If they own the group, the first of the heirs who is still there owns it
    /// from then on.
    case leave(ConversationID, UserID, heirs: [UserID])
    /// An operator makes a member one of the owners.
    case nameOwner(ConversationID, UserID)
    /// An operator erases a message, if this user wrote it.
    case eraseReported(ConversationID, EntrySequence, of: UserID)
    /// Indexes the mentions in messages of earlier levels.
    case indexMentions(ConversationID, [EntrySequence])
    /// Notes how far that has come in the shard of a slot.
    case moveMentionCursor(Slot, MentionCursor)
    /// Deletes a conversation for everybody.
    case delete(ConversationID, by: UserID)
    /// Does the next step of that, which blanks entries up to a seq, or with 0 dismisses members.
    case purge(ConversationID, upTo: EntrySequence)
    case secondFactor(UserID, SecondFactorChange)
    /// Changes the parts of a user's status and quiet hours that are set.
    case setAvailability(UserID, Availability)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.admit)
        case 2: self = try reader.read(Self.account)
        case 3: self = try reader.read(Self.relate)
        case 4: self = try reader.read(Self.join)
        case 5: self = try reader.read(Self.setOwn)
        case 6: self = try reader.read(Self.eraseMessages)
        case 7: self = .server(try ServerChange(from: &reader))
        case 8: self = try reader.read(Self.leave)
        case 9: self = try reader.read(Self.nameOwner)
        case 10: self = try reader.read(Self.eraseReported)
        case 11: self = try reader.read(Self.indexMentions)
        case 12: self = try reader.read(Self.moveMentionCursor)
        case 13: self = try reader.read(Self.delete)
        case 14: self = try reader.read(Self.purge)
        case 15: self = .secondFactor(try reader.read(), try SecondFactorChange(from: &reader))
        case 16: self = try reader.read(Self.setAvailability)
        default: throw reader.unknown("people command")
        }
    }

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .admit(let new, let account):
            visitor.fields(kind: 1, new, account)
            try visitor.rule(in: .of(new.user), since: account.level, .addition) {
                try AccountRules($0).admit(new, account)
            }
        case .account(let user, let change):
            visitor.fields(kind: 2, user, change)
            try visitor.rule(in: .of(user), since: change.level, change.effect) {
                try AccountRules($0).change(user, change)
            }
        case .relate(let pair, let user, let peer, let change):
            visitor.fields(kind: 3, pair, user, peer, change)
            try visitor.rule(in: .of(pair), since: 2, change == .friend(true) ? .addition : .urgent)
            { try RelationRules($0).relate(pair, by: user, peer: peer, change) }
        case .join(let user, let admission, let isGuest):
            visitor.fields(kind: 4, user, admission, isGuest)
            try visitor.rule(in: .of(admission.conversation), since: 2, .addition) {
                try MemberRules($0).join(user, admission, isGuest: isGuest)
            }
        case .setOwn(let id, let user, let change):
            visitor.fields(kind: 5, id, user, change)
            try visitor.rule(
                in: .of(id), since: change?.level ?? 2, change == nil ? .urgent : .addition
            ) { try OwnSettingsRules($0).setOwn(id, user, change) }
        case .eraseMessages(let id, let user):
            visitor.fields(kind: 6, id, user)
            try visitor.rule(in: .of(id), since: 2, .urgent) { try $0.eraseMessages(id, of: user) }
        case .server(let change):
            visitor.fields(kind: 7)
            try change.define(&visitor)
        case .leave(let group, let user, let heirs):
            visitor.fields(kind: 8, group, user, heirs)
            try visitor.rule(in: .of(group), since: 3, .urgent) {
                try MemberRules($0).leave(group, user, heirs: heirs)
            }
        case .nameOwner(let group, let user):
            visitor.fields(kind: 9, group, user)
            try visitor.rule(in: .of(group), since: 3, .urgent) {
                try ModerationRules($0).nameOwner(user, of: group)
            }
        case .eraseReported(let id, let seq, let user):
            visitor.fields(kind: 10, id, seq, user)
            try visitor.rule(in: .of(id), since: 3, .urgent) {
                try ModerationRules($0).eraseReported(seq, in: id, of: user)
            }
        case .indexMentions(let id, let seqs):
            visitor.fields(kind: 11, id, seqs)
            try visitor.rule(in: .of(id), since: 3, .urgent) { try $0.indexEarlier(seqs, in: id) }
        case .moveMentionCursor(let slot, let cursor):
            visitor.fields(kind: 12, slot, cursor)
            try visitor.rule(in: .one(slot), since: 3, .urgent) { try $0.move(cursor) }
        case .delete(let id, let user):
            visitor.fields(kind: 13, id, user)
            try visitor.rule(in: .of(id), since: 3, .urgent) {
                try DeletionRules($0).delete(id, by: user)
            }
        case .purge(let id, let seq):
            visitor.fields(kind: 14, id, seq)
            try visitor.rule(in: .of(id), since: 3, .urgent) {
                try DeletionRules($0).purge(id, upTo: seq)
            }
        case .secondFactor(let user, let change):
            visitor.fields(kind: 15, user)
            try change.define(&visitor, for: user)
        case .setAvailability(let user, let change):
            try change.define(&visitor, kind: 16, for: user)
        }
    }
}

extension AccountChange {
    fileprivate var level: UInt8 {
        switch self {
        case .setPassword, .signOut, .setDisabled, .setOperator, .setWriters, .setAdders, .delete,
            .endGuest, .list, .finishChores, .signIn, .renewGrant, .takeOver:
            2
        case .setEncryptionOffered: 4
        case .sparingPrograms, .setRestricted: 5
        }
    }

    fileprivate var effect: CommandTerms.Effect {
        switch self {
        case .setPassword, .signOut, .endGuest, .renewGrant(nil, _), .setDisabled(true), .delete:
            .revocation
        case .sparingPrograms(let dismissal): dismissal.change().effect
        case .setDisabled, .setOperator, .setWriters, .setAdders, .list, .finishChores, .signIn,
            .renewGrant, .takeOver, .setEncryptionOffered, .setRestricted:
            .urgent
        }
    }
}

extension Account {
    fileprivate var level: UInt8 { restriction == .undecided ? 2 : 5 }
}
