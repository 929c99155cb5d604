package import ChatModel
import LSMTree

/// Identities, key epochs, and who can read an encrypted message.
package struct EncryptionQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The identities that an account keeps, newest first.
    package func identities(of user: UserID) throws -> [OwnIdentity] {
        try IdentitiesRow.read(view, user).items.map(\.identity)
    }

    /// Somebody's newest identity; nil if they have none.
    package func identity(of user: UserID) throws -> [UInt8]? {
        try IdentitiesRow.read(view, user).items.first?.identity.identity
    }

    /// When an account added the identities that it keeps, newest first.
    package func identityTimes(of user: UserID) throws -> [Milliseconds] {
        try IdentitiesRow.read(view, user).items.map(\.addedAtMs)
    }

    /// Whether an identity is news to an account; false for a repeat. Throws what apply would.
    package func isNew(_ identity: OwnIdentity, of user: UserID) throws -> Bool {
        try IdentitiesRow.isNew(view, identity, of: user)
    }

    /// Whether a conversation takes only encrypted messages.
    package func isEncrypted(_ conversation: ConversationID) throws -> Bool {
        try view.head(conversation)?.keyEpoch != nil
    }

    /// Whether the asker's part of a conversation may hold encrypted messages.
    package func isEncrypted(_ sight: Sight, for asker: UserID) throws -> Bool {
        guard sight.isEncrypted, sight.hasLeft else { return sight.isEncrypted }
        return try lastKeyEpoch(listing: asker, in: sight.conversation) != nil
    }

    /// Whether a record would begin a key epoch; false if it is the newest already. Throws what
    /// apply would, and also if it lists another identity than a member's present one.
    package func isNew(_ record: KeyEpochRecord, hash: [UInt8]) throws -> Bool {
        guard let (head, signer) = try chat.place(of: record.signer.user, in: record.conversation),
            signer.left == nil
        else { throw ServiceError(.notFound, "no such conversation") }
        if head.keyEpoch?.hash == hash { return false }
        try EncryptionRules.check(view, record, signedBy: signer, head)
        if let user = try outdatedMember(of: record) {
            throw ServiceError(
                .staleKeyEpoch, field: "record", "does not list the present identity of \(user)")
        }
        return true
    }

    /// The users whose keys open a message. Throws if one of them has replaced those keys, or if
    /// the message does not name the newest key epoch.
    package func readers(
        of message: EncryptedMessage, by writer: UserID, in conversation: ConversationID
    ) throws -> [UserID] {
        guard let (head, member) = try chat.place(of: writer, in: conversation), member.left == nil
        else { throw ServiceError(.notFound, "no such conversation") }
        // Apply finds out whether the message is a reply.
        if let refusal = try view.objection(
            toWriter: writer, member, in: conversation, head, isReply: true)
        {
            throw refusal
        }
        let number = try message.number(ifUnder: head.keyEpoch)
        guard let record = try record(number, in: conversation),
            try outdatedMember(of: record) == nil
        else { throw ServiceError(.staleKeyEpoch, "a member has new keys: begin a new key epoch") }
        return record.members.map(\.user)
    }

    /// Leaves out the keys of key epochs that list the receiver's new identity. The receiver has
    /// those, and the giver may have wrapped them for the identity that was replaced.
    package func needed(of shared: SharedKeys, in conversation: ConversationID) throws -> SharedKeys
    {
        let kept = try identities(of: shared.user)
        guard kept.count > 1 else { return shared }
        try chat.prefetch(in: conversation, shared.keys) {
            try record($0.keyEpoch, in: conversation)
        }
        let keys = try shared.keys.filter {
            try record($0.keyEpoch, in: conversation)?.identity(of: shared.user)?.bytes
                != kept[0].identity
        }
        return SharedKeys(user: shared.user, keys: keys)
    }

    private func record(_ number: UInt32, in conversation: ConversationID) throws -> KeyEpochRecord?
    {
        try view.row(.conversations, KeySchema.keyEpoch(conversation, number), KeyEpochRow.self)
            .flatMap { KeyEpochRecord($0.record) }
    }

    private func outdatedMember(of record: KeyEpochRecord) throws -> UserID? {
        try record.members.first { try identity(of: $0.user) != $0.identity.bytes }?.user
    }

    /// The next key epochs that list the asker, and for a present member the newest; nil for
    /// strangers.
    package func keyEpochs(
        of conversation: ConversationID, asker: UserID, after: UInt32
    ) throws -> KeyEpochPage? {
        guard let (head, member) = try chat.place(of: asker, in: conversation) else { return nil }
        guard let newest = head.keyEpoch?.number, after < newest else {
            return KeyEpochPage(keyEpochs: [], hasMore: false)
        }
        var found: [(number: UInt32, keys: [[UInt8]])] = []
        try scanWrappedKeys(of: asker, in: conversation, from: after + 1) { number, row in
            found.append((number, row.keys))
            return found.count <= KeyEpochPage.countMax
        }
        if member.left == nil, found.last?.number != newest { found.append((newest, [])) }
        try chat.prefetch(in: conversation, found) {
            try view.get(.conversations, KeySchema.keyEpoch(conversation, $0.number))
        }
        let keyEpochs = try found.prefix(KeyEpochPage.countMax).map { number, keys in
            let key = KeySchema.keyEpoch(conversation, number)
            guard let row = try view.row(.conversations, key, KeyEpochRow.self) else {
                throw EngineError.missingRow(
                    keyspace: Keyspace.conversations.rawValue, key: key,
                    expected: "the record of a key epoch")
            }
            return KeyEpoch(record: row.record, keys: keys)
        }
        return KeyEpochPage(keyEpochs: keyEpochs, hasMore: found.count > keyEpochs.count)
    }

    /// The newest key epoch that somebody may know of. A later one would tell those who have left
    /// what happened since.
    func keyEpoch(
        of conversation: ConversationID, _ head: HeadRow, asker: UserID, _ member: MemberRow
    ) throws -> UInt32? {
        guard head.keyEpoch != nil, member.left != nil else { return head.keyEpoch?.number }
        return try lastKeyEpoch(listing: asker, in: conversation)
    }

    private func lastKeyEpoch(listing user: UserID, in conversation: ConversationID) throws
        -> UInt32?
    {
        var last: UInt32?
        try scanWrappedKeys(of: user, in: conversation, from: 1, isReversed: true) { number, _ in
            last = number
            return false
        }
        return last
    }

    private func scanWrappedKeys(
        of user: UserID, in conversation: ConversationID, from first: UInt32,
        isReversed: Bool = false, _ body: (UInt32, WrappedKeysRow) -> Bool
    ) throws {
        try view.scan(
            .conversations, from: KeySchema.wrappedKeys(conversation, user, first),
            to: KeySchema.wrappedKeys(conversation, user, .max) + [0], isReversed: isReversed
        ) { key, value in
            body(
                try KeySchema.keyEpochNumber(in: key),
                try view.row(.conversations, key, value: value))
        }
    }
}
