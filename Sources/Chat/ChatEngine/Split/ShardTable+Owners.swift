package import ChatModel
import LSMTree

/// Which rows of a shard as a whole go with a slot when the shard is split.
extension ShardTable {
    /// Where a row names the user or conversation whose commands write it.
    private enum Owner { case endOfKey, startOfKey, value }

    private var owner: (name: Owner, kind: Slot.Kind)? {
        switch self {
        case .changedProfiles, .usernames, .userTerms, .chores, .grants, .guests, .bots:
            (.endOfKey, .accounts)
        case .groupTitles, .groupTerms, .retained, .exempt, .joined, .botSeats:
            (.endOfKey, .conversations)
        case .webhooks: (.startOfKey, .conversations)
        case .friends, .blocks, .unanswered: (.value, .conversations)
        // Usage counts only as a wrapping sum over all shards, so a child may go below zero.
        case .usage, .pushCursor, .mentionCursor, .splits: nil
        case .invitations, .invitationMakers, .invitationEnds, .invitationUses, .reports,
            .membersMayInvite, .defaultGroups, .subjects, .retentionPolicy, .retentionDelay,
            .reportCopies, .invitationRequired, .secondFactorRequired:
            nil
        }
    }

    /// The numbers under which a reader finds all rows of the table.
    func prefixes(in map: ShardMap) -> [UInt16] {
        let shards: [UInt32] =
            switch self {
            case .usage, .pushCursor, .mentionCursor: map.owners(of: .conversations)
            case .splits: map.all
            default: owner.map { map.owners(of: $0.kind) } ?? [ShardMap.meta]
            }
        return shards.flatMap(map.tablePrefixes)
    }

    private static func table(of key: [UInt8]) -> ShardTable? {
        key.dropFirst(KeySchema.partitionBytes).first.flatMap(ShardTable.init)
    }

    /// Whether the row of a key in `meta` belongs to a slot.
    static func followsSlot(_ key: [UInt8]) -> Bool { table(of: key)?.owner != nil }

    /// The slot that a row in `meta` belongs to, if any.
    static func slot(of key: [UInt8], value: [UInt8]) -> Slot? {
        guard let owner = table(of: key)?.owner else { return nil }
        let id: ArraySlice<UInt8> =
            switch owner.name {
            case .endOfKey: key.suffix(16)
            case .startOfKey: key.dropFirst(KeySchema.partitionBytes + 1).prefix(16)
            case .value: value.suffix(16)
            }
        return owner.kind == .accounts ? UserID(bytes: id)?.slot : ConversationID(bytes: id)?.slot
    }

    /// The key of the same row in the tables of another shard.
    static func key(_ key: [UInt8], movedTo shard: UInt16) -> [UInt8] {
        KeySchema.bounds(shard: shard).lower + key.dropFirst(2)
    }
}

extension ClusterQueries {
    /// Whether a conversation has changed in a turn that its shard has not taken, for checkers.
    package func isAheadOfShard(_ conversation: ConversationID) throws -> Bool {
        try view.head(conversation)?.turn ?? 0 > chat.feeds.turn(of: chat.shard(conversation.slot))
    }

    /// Describes a row of the shard tables that stands in another shard than its slot's, for
    /// checkers.
    package func misplacedTableRow() throws -> String? {
        var found: String?
        for shard in shards.dataShards {
            let bounds = KeySchema.bounds(shard: UInt16(shard))
            try view.scan(.meta, from: bounds.lower, to: bounds.upper, isReversed: false) {
                key, value in
                if let slot = ShardTable.slot(of: [UInt8](key), value: [UInt8](value)),
                    shards.shard(of: slot) != shard
                {
                    found =
                        "table \(key[KeySchema.partitionBytes]) of shard \(shard) "
                        + "has a row of slot \(slot.rawValue)"
                }
                return found == nil
            }
        }
        return found
    }
}
