import ChatEngine
import ChatModel

/// Identities and key epochs.
extension DumbChat {
    struct Epoch {
        var record: KeyEpochRecord
        var hash: [UInt8]
        /// The entry with which it began.
        var seq: UInt64
        /// For each user whom it lists. The key that came with the record has no giver.
        var keys: [UserID: [(giver: UserID?, key: [UInt8])]]
    }

    mutating func apply(_ command: EncryptionCommand) -> Answer {
        switch command {
        case .addIdentity(let user, let identity): add(identity, to: user)
        case .beginKeyEpoch(let record, let hash, let keys): begin(record, hash, keys)
        case .shareKeys(let id, let giver, let shared): share(id, giver, shared)
        case .addMember(let id, let by, let user, let role):
            add(id, by, [user], role, haveIdentities: true)
        }
    }

    /// The refusal of content that is plain where it must be encrypted, or under a wrong key epoch.
    mutating func refusal(of content: MessageContent, in room: Conversation) -> Answer? {
        guard let encrypted = content.encrypted else {
            return room.epochs.isEmpty ? nil : refuse(.permissionDenied, .plainRefused)
        }
        guard let newest = room.epochs.last, Array(encrypted[1...32]) == newest.hash else {
            return .refused(.staleKeyEpoch)
        }
        for case .membership(_, let change, _) in room.entries[Int(newest.seq)...].map(\.body)
        where change != .role {
            return refuse(.staleKeyEpoch, .staleKeyEpoch)
        }
        reached.insert(.encryptedContent)
        return nil
    }

    private mutating func add(_ identity: OwnIdentity, to user: UserID) -> Answer {
        guard let person = people[user] else { return .refused(.notFound) }
        if person.account.isDeleted || person.account.isGuest { return .refused(.permissionDenied) }
        if person.identities.contains(identity) { return .done }
        guard identity.version == (person.identities.first?.version ?? 0) + 1 else {
            return .refused(.conflict)
        }
        people[user]?.identities = Array(([identity] + person.identities).prefix(20))
        return .done
    }

    private mutating func begin(_ record: KeyEpochRecord, _ hash: [UInt8], _ keys: [[UInt8]])
        -> Answer
    {
        let (id, signer) = (record.conversation, record.signer.user)
        guard var room = conversations[id], let member = room.present[signer] else {
            return .refused(.notFound)
        }
        if room.epochs.last?.hash == hash { return .done }
        if room.kind == .direct, obstacle(to: signer, in: id) != nil {
            return .refused(.permissionDenied)
        }
        if room.kind == .group, room.epochs.isEmpty, member.role == .member || room.openSince != nil
        {
            return .refused(.conflict)
        }
        let users = record.members.map(\.user)
        guard record.number == room.epochs.count + 1,
            record.previousHash == room.epochs.last?.hash ?? KeyEpochRecord.noHash,
            users == room.present.keys.sorted()
        else { return .refused(.staleKeyEpoch) }
        log(&room, id, user: signer, nil) { _ in .encryption(.init(keyEpoch: record.number)) }
        var epoch = Epoch(record: record, hash: hash, seq: room.head, keys: [:])
        for (user, key) in zip(users, keys) { epoch.keys[user] = [(nil, key)] }
        room.epochs.append(epoch)
        conversations[id] = room
        return .done
    }

    private mutating func share(_ id: ConversationID, _ giver: UserID, _ shared: SharedKeys)
        -> Answer
    {
        guard var room = conversations[id], room.present[giver] != nil else {
            return .refused(.notFound)
        }
        if room.kind == .direct, obstacle(to: giver, in: id) != nil {
            return .refused(.permissionDenied)
        }
        guard room.present[shared.user] != nil else { return .refused(.conflict) }
        var isNews = false
        for one in shared.keys {
            let place = Int(one.keyEpoch) - 1
            guard room.epochs.indices.contains(place), room.epochs[place].keys[giver] != nil,
                var keys = room.epochs[place].keys[shared.user]
            else { return .refused(.conflict) }
            if keys.contains(where: { $0 == (giver, one.key) }) { continue }
            isNews = true
            if let own = keys.firstIndex(where: { $0.giver == giver }) {
                keys[own].key = one.key
            } else {
                keys.append((giver, one.key))
            }
            room.epochs[place].keys[shared.user] = keys
        }
        guard isNews else { return .done }
        let change = EncryptionChange(keyEpoch: UInt32(room.epochs.count), sharedWith: shared.user)
        log(&room, id, user: giver, nil) { _ in .encryption(change) }
        conversations[id] = room
        reached.insert(.keysShared)
        return .done
    }
}

extension DumbChat.Conversation {
    /// All key epochs that somebody who is or was a member gets.
    func keyEpochs(for user: UserID) -> [KeyEpoch] {
        epochs.filter { $0.keys[user] != nil || present[user] != nil && $0.seq == epochs.last?.seq }
            .map { KeyEpoch(record: $0.record.bytes, keys: $0.keys[user]?.map(\.key) ?? []) }
    }
}
