import ChatModel
import LSMTree

/// End-to-end encryption: identities, key epochs, and what may be written under them.
///
/// The server cannot tell whether a key or a message is any good. These rules only keep honest
/// clients in step: all write under one key epoch, and that lists exactly the members.
struct EncryptionRules: Rules {
    static let openAndEncrypted = ServiceError(
        .conflict, "an encrypted group is not open, and shows newcomers no history")
    static let tooManyToEncrypt = ServiceError(
        .conflict, "an encrypted group has at most \(KeyEpochRecord.membersMax) members")

    let applier: Applier

    func addMember(_ user: UserID, _ role: Role, to group: ConversationID, by actor: UserID) throws
    {
        let (head, member) = try MemberRules(applier).groupAccess(group, actor)
        try MemberRules(applier).add(
            [user], role, to: group, by: actor, member.role, head, haveIdentities: true)
    }

    func add(_ identity: OwnIdentity, to user: UserID) throws {
        _ = try applier.profile(user)
        guard try IdentitiesRow.isNew(rows, identity, of: user) else { return }
        let earlier = try IdentitiesRow.read(rows, user).items.prefix(OwnIdentity.keptMax - 1)
        let item = IdentitiesRow.Item(identity: identity, addedAtMs: stampMs)
        rows.put(.accounts, KeySchema.identities(user), IdentitiesRow(items: [item] + earlier))
    }

    func begin(_ record: KeyEpochRecord, hash: [UInt8], keys: [[UInt8]]) throws {
        let (conversation, signer) = (record.conversation, record.signer.user)
        var (head, member) = try applier.access(conversation, signer)
        if head.keyEpoch?.hash == hash { return }
        try EncryptionRules.check(rows, record, signedBy: member, head)
        let audience = try applier.audience(conversation)
        rows.put(
            .conversations, KeySchema.keyEpoch(conversation, record.number),
            KeyEpochRow(hash: hash, record: record.bytes))
        for (member, key) in zip(record.members, keys) {
            rows.put(
                .conversations, KeySchema.wrappedKeys(conversation, member.user, record.number),
                WrappedKeysRow(first: key))
        }
        head.keyEpoch = NewestKeyEpoch(number: record.number, hash: hash)
        applier.append(
            .encryption(EncryptionChange(keyEpoch: record.number)), from: signer, to: conversation,
            &head, hears: audience)
        applier.noteChange(conversation, &head)
    }

    func share(
        _ shared: SharedKeys, in conversation: ConversationID, by giver: UserID
    ) throws {
        var (head, _) = try applier.access(conversation, giver)
        if let refusal = try rows.objection(toWriter: giver, in: conversation) { throw refusal }
        guard let newest = head.keyEpoch else {
            throw ServiceError(.conflict, "this conversation is not encrypted")
        }
        guard try rows.member(conversation, shared.user) != nil else {
            throw ServiceError(.conflict, field: "user", "keys are shared only with members")
        }
        let changed = try shared.keys.compactMap { one -> ([UInt8], WrappedKeysRow)? in
            let key = KeySchema.wrappedKeys(conversation, shared.user, one.keyEpoch)
            let giverKey = KeySchema.wrappedKeys(conversation, giver, one.keyEpoch)
            guard let before = try rows.row(.conversations, key, WrappedKeysRow.self),
                try rows.get(.conversations, giverKey) != nil
            else {
                throw ServiceError(
                    .conflict, field: "keys", "key epoch \(one.keyEpoch) does not list both of you")
            }
            var row = before
            row.take(one.key, from: giver)
            return row == before ? nil : (key, row)
        }
        if changed.isEmpty { return }
        let audience = try applier.audience(conversation)
        for (key, row) in changed { rows.put(.conversations, key, row) }
        applier.append(
            .encryption(EncryptionChange(keyEpoch: newest.number, sharedWith: shared.user)),
            from: giver, to: conversation, &head, hears: audience)
        applier.noteChange(conversation, &head)
    }

    /// Throws unless a conversation with this newest key epoch, or a plain one, takes the content.
    func check(_ content: MessageContent, under newest: NewestKeyEpoch?) throws {
        guard let encrypted = content.encrypted else {
            if newest != nil { throw ServiceError.onlyEncrypted }
            return
        }
        guard let message = EncryptedMessage(encrypted) else {
            throw ServiceError.invalid("encrypted", "has a wrong length or version")
        }
        _ = try message.number(ifUnder: newest)
    }

    /// Throws unless a record may become the newest of its conversation. Whether it lists the
    /// present identities is not asked, since those are rows of other partitions.
    static func check(
        _ view: some RowView, _ record: KeyEpochRecord, signedBy signer: MemberRow, _ head: HeadRow
    ) throws {
        let conversation = record.conversation
        if let refusal = try view.objection(toWriter: record.signer.user, in: conversation) {
            throw refusal
        }
        if head.keyEpoch == nil, head.kind == .group {
            guard signer.role >= .admin else {
                throw ServiceError(.conflict, "only an admin of a group turns encryption on")
            }
            guard !head.isOpen, head.openSince == nil else {
                throw EncryptionRules.openAndEncrypted
            }
            guard head.memberCount <= KeyEpochRecord.membersMax else {
                throw EncryptionRules.tooManyToEncrypt
            }
        }
        guard try ProgramRules.programs(view, in: conversation).isEmpty else {
            throw ServiceError.programAndEncrypted
        }
        let newest = head.keyEpoch ?? .beforeFirst
        guard record.number - 1 == newest.number, record.previousHash == newest.hash else {
            throw ServiceError(
                .staleKeyEpoch, field: "record", "does not follow the newest key epoch")
        }
        guard head.memberCount == record.members.count,
            try record.members.allSatisfy({ try view.member(conversation, $0.user) != nil })
        else {
            throw ServiceError(.staleKeyEpoch, field: "record", "does not list exactly the members")
        }
    }
}

extension EncryptedMessage {
    /// The number of the newest key epoch. Throws unless the message may be written under it.
    func number(ifUnder newest: NewestKeyEpoch?) throws -> UInt32 {
        guard let newest else {
            throw ServiceError(.staleKeyEpoch, "this conversation has no key epoch")
        }
        guard newest.hash[...] == keyEpochHash else {
            throw ServiceError(.staleKeyEpoch, "the newest key epoch is another: load it")
        }
        guard !newest.isStale else {
            throw ServiceError(.staleKeyEpoch, "the members have changed: begin a new key epoch")
        }
        return newest.number
    }
}

extension HeadRow {
    /// Throws if the conversation is encrypted and cannot take so many more members.
    func checkEncrypted(adding count: Int, haveIdentities: Bool) throws {
        guard keyEpoch != nil, count > 0 else { return }
        guard haveIdentities else {
            throw ServiceError(
                .conflict, "this group is encrypted, and this person has not set up encryption")
        }
        guard memberCount + UInt64(count) <= KeyEpochRecord.membersMax else {
            throw EncryptionRules.tooManyToEncrypt
        }
    }
}
