package import ChatModel
import LSMTree

/// Which rows of a shard as a whole go with a slot when the shard is split.
extension ShardTable {
    /// The numbers under which a reader finds all rows of the table.
    func prefixes(in map: ShardMap) -> [UInt16] {
        let shards: [UInt32] =
            switch home {
            case .lastUser: map.owners(of: .accounts)
            case .lastConversation, .firstConversation, .conversationInValue,
                .shardsOfConversations:
                map.owners(of: .conversations)
            case .allShards: map.all
            case .meta: [ShardMap.meta]
            }
        return shards.flatMap(map.tablePrefixes)
    }

    private static func home(of key: [UInt8]) -> Home {
        key.dropFirst(KeySchema.partitionBytes).first.flatMap(ShardTable.init)?.home ?? .meta
    }

    /// Whether the row of a key in `meta` belongs to a slot.
    static func followsSlot(_ key: [UInt8]) -> Bool {
        switch home(of: key) {
        case .lastUser, .lastConversation, .firstConversation, .conversationInValue: true
        case .shardsOfConversations, .allShards, .meta: false
        }
    }

    /// The slot that a row in `meta` belongs to, if any.
    static func slot(of key: [UInt8], value: [UInt8]) -> Slot? {
        switch home(of: key) {
        case .lastUser: UserID(bytes: key.suffix(16))?.slot
        case .lastConversation: ConversationID(bytes: key.suffix(16))?.slot
        case .firstConversation:
            ConversationID(bytes: key.dropFirst(KeySchema.partitionBytes + 1).prefix(16))?.slot
        case .conversationInValue: ConversationID(bytes: value.suffix(16))?.slot
        case .shardsOfConversations, .allShards, .meta: nil
        }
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
