import ChatModel
import LSMTree

// What stays of the newer rows of a conversation, apart from those of its members.

extension Difference<[UInt8]?> {
    func keepDeleted() throws {
        try keep("deleted conversations", .erasure) {
            guard let head = try $0.rows.head(conversation) else {
                throw ServiceError(.notFound, "no such conversation")
            }
            // The entry of a deletion comes from a user, so the one who began it stands in.
            try DeletionRules($0).delete(conversation, head, by: head.createdBy)
        }
    }

    /// What somebody has edited away is withdrawn like what they have erased.
    func keepEdit() throws {
        guard let before = try older.map({ try StoredEntry(key: key, value: $0) }),
            let after = try newer.map({ try StoredEntry(key: key, value: $0) }),
            Erasures.fingerprint(before.entry) == Erasures.fingerprint(after.entry),
            case .message(let old) = before.entry.body, case .message(let new) = after.entry.body,
            !old.isErased, new.editedAtMs != old.editedAtMs, after.edits >= before.edits
        else { return }
        if let sealed = new.content.encrypted.flatMap({ EncryptedMessage($0) }),
            try rows.queries.view.head(conversation)?.keyEpoch?.hash[...] != sealed.keyEpochHash
        {
            return try keep("erased, since their edits need later keys, messages in", .erasure) {
                _ = try $0.scrub(before, onlyFiles: false, revision: nil)
            }
        }
        try keep("edits of messages in", .erasure) {
            guard var head = try $0.rows.head(conversation) else { return }
            _ = try $0.rewrite(
                before, old, to: old.content.edited(to: new.content), atMs: new.editedAtMs,
                cid: nil, &head)
        }
    }

    /// The uploader's own link to a file ends when a message that showed the file is erased.
    func keepRetired() throws {
        let blob: BlobID = KeyPart.owner(of: key)
        guard try rows.queries.blobs.blob(blob) != nil else { return }
        try keep(nil, .erasure) { try BlobRules($0).retireBlob(blob) }
    }

    func followRelation() throws {
        guard let known = try (newer ?? older).map({ try RelationRow(decoding: $0) }) else {
            return
        }
        let none = RelationRow(
            own: .init(user: known.own.user), other: .init(user: known.other.user))
        guard let both = try decoded(absent: none) else { return }
        for after in [both.newer, both.newer.flipped] {
            guard try enforcement.name(of: after.other.user) != nil else { continue }
            let before = both.older.own.user == after.own.user ? both.older : both.older.flipped
            try between(before.own, after.own).about(enforcement.name(of: after.own.user))
                .follow(towards: after.other.user)
        }
    }
}

extension Difference<RelationRow.Side> {
    fileprivate func follow(towards peer: UserID) throws {
        func relate(if isDue: Bool, _ kind: String, _ change: RelationChange) -> () throws -> Void {
            let command = PeopleCommand.relate(
                pair: conversation, by: newer.user, peer: peer, change)
            return { if isDue { try keep(kind, by: .people(command)) } }
        }
        let unfriend = relate(if: !newer.wantsFriend, "ended friendships of", .friend(false))
        let block = relate(if: newer.blocks, "blocks by", .block(true))
        let limit = relate(
            if: newer.writers.rawValue > older.writers.rawValue, "limits on who may write",
            .setWriters(newer.writers))
        try follow(
            RelationRow.Side.init, .older(\.user), .guarded(\.wantsFriend, by: unfriend),
            .guarded(\.blocks, by: block), .guarded(\.writers, by: limit))
    }
}

extension Difference<HeadRow> {
    func follow() throws {
        try follow(
            HeadRow.init, .older(\.kind), .older(\.seq), .older(\.m), .older(\.change),
            .older(\.turn), .older(\.hasOnlyShortDedup), .older(\.memberCount),
            .older(\.ownerCount), .older(\.createdBy), .older(\.lastAtMs), .older(\.title),
            .guarded(\.openSince, by: keepClosed), .older(\.eras),
            .guarded(\.isOpen, by: keepClosed), .guarded(\.isAdminsOnly, by: keepAdminsOnly),
            .guarded(\.letsMembersReply, by: keepThreadsClosed),
            .older(\.driftMs), .guarded(\.keyEpoch, by: keepEncrypted))
    }

    /// Each rule gets its entry, from which a repair can make the head anew.
    private func keep(_ rules: [GroupRule]) throws {
        try keep("groups with stricter rules") { applier in
            let owner = try MemberRules.anyOwner(applier.rows, of: conversation)
            for rule in rules {
                try ConversationRules(applier).set(rule, in: conversation, by: owner)
            }
        }
    }

    /// A history that was closed and opened again no longer shows what was said before.
    private func keepClosed() throws {
        guard let head = try rows.queries.view.head(conversation) else { return }
        let since = head.openSince ?? .max
        let isRenewed = newer.openSince ?? 0 > since && since < head.seq
        var rules: [GroupRule] = head.isOpen && (!newer.isOpen || isRenewed) ? [.open(false)] : []
        if head.openSince != nil, newer.openSince == nil || isRenewed {
            rules.append(.openHistory(false))
        }
        if isRenewed {
            rules.append(head.isOpen && newer.isOpen ? .open(true) : .openHistory(true))
        }
        if !rules.isEmpty { try keep(rules) }
    }

    private func keepAdminsOnly() throws {
        if newer.isAdminsOnly { try keep([.adminsOnly(true)]) }
    }

    private func keepThreadsClosed() throws {
        if !newer.letsMembersReply { try keep([.membersReply(false)]) }
    }

    /// Clients trust an encrypted conversation only with its key epochs, so these come along. The
    /// members may be others than the newest lists, so the next writer renews it.
    private func keepEncrypted() throws {
        guard older.keyEpoch == nil, var newest = newer.keyEpoch else { return }
        newest.isStale = true
        try keep("encrypted conversations") { applier in
            for (key, value) in enforcement.keys[conversation] ?? [] {
                applier.rows.put(.conversations, key, value)
            }
            let key = KeySchema.keyEpoch(conversation, newest.number)
            guard try applier.rows.get(.conversations, key) != nil,
                var head = try applier.rows.head(conversation)
            else { throw ServiceError(.conflict, "its keys cannot be kept") }
            head.keyEpoch = newest
            _ = applier.append(
                .encryption(EncryptionChange(keyEpoch: 1)), from: head.createdBy, to: conversation,
                &head, hears: try applier.audience(conversation))
            applier.noteChange(conversation, &head)
        }
    }
}

extension Difference<GroupProfile> {
    /// The entries of a group tell every description that it has had, but do not keep its pictures.
    func follow() throws {
        guard older.picture != nil, newer.picture == nil else { return }
        try keep("removed pictures", .erasure) {
            let owner = try MemberRules.anyOwner($0.rows, of: conversation)
            try ConversationRules($0).setGroupProfile(
                conversation, by: owner, GroupProfile(avatar: ""))
        }
    }
}

extension Difference<RetentionRow> {
    func follow() throws {
        try follow(
            RetentionRow.init, .guarded(\.choice, by: keepChoice), .older(\.revision),
            .older(\.textSeq), .older(\.textM), .older(\.filesSeq), .older(\.sparedSeq),
            .guarded(\.sparedUntilMs, by: keepSpared), .older(\.droppedSeq))
    }

    private func keepChoice() throws {
        let policy = try RetentionRules.policy(rows.queries.view)
        let choice =
            enforcement.distrustsNewer
            ? policy.choice(older.choice, keepingWhatIsKeptBy: newer.choice) : newer.choice
        guard choice != older.choice else { return }
        let kind = choice.isExempt ? "exemptions from retention" : "the retention of"
        try keep(kind, .protection) {
            guard var head = try $0.rows.head(conversation) else {
                throw ServiceError(.notFound, "no such conversation")
            }
            try RetentionRules($0).replace(choice, by: .server, in: conversation, &head, older)
        }
    }

    private func keepSpared() throws {
        guard newer.sparedUntilMs > older.sparedUntilMs else { return }
        try keep(nil, .protection) {
            guard let head = try $0.rows.head(conversation) else { return }
            var row = try RetentionRow.read($0.rows, conversation)
            (row.sparedSeq, row.sparedUntilMs) = (
                min(newer.sparedSeq, head.seq), newer.sparedUntilMs
            )
            $0.rows.put(.conversations, key, row)
        }
    }
}

extension MemberRules {
    /// The server stands in if the group has no owner.
    fileprivate static func anyOwner(_ view: some RowView, of group: ConversationID) throws
        -> UserID
    {
        var owner = UserID.server
        try view.scanMembers(group) { user, row in
            if row.left == nil, row.role == .owner { owner = user }
            return owner == .server
        }
        return owner
    }
}

extension StoredEntry {
    init(key: [UInt8], value: [UInt8]) throws {
        self = try key.withUnsafeBytes { key in
            try value.withUnsafeBytes { try StoredEntry(key: key, value: $0) }
        }
    }
}
