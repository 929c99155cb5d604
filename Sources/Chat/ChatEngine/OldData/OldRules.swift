package import ChatModel

/// Where the levels below ``ShardLevel/previous`` differ from today's rules. All flags are false
/// for what is written today, so a reader of a rule can pass over every branch that asks for one.
///
/// A node that was killed applies its log again, and only Raft can tell which of its entries count.
/// So no migration at the start can do without these rules, and they must never change.
package struct OldRules {
    private let isFirst: Bool
    private let isBelowThird: Bool
    private let isBelowFourth: Bool

    package init(_ level: ShardLevel) {
        isFirst = level < .second
        isBelowThird = level < .third
        isBelowFourth = level < .previous
    }

    // MARK: Level 1

    /// The time that people see is also the one by which things expire.
    package var hasOneTime: Bool { isFirst }
    /// Changes are written into the members' feeds, and take no turn.
    var writesFeeds: Bool { isFirst }
    var writesLongDedup: Bool { isFirst }
    var keepsWithdrawnText: Bool { isFirst }
    var countsOwnAsUnread: Bool { isFirst }
    var countsAllAsTakingPart: Bool { isFirst }
    var listsEmptyDirects: Bool { isFirst }
    var refusesNotesToSelf: Bool { isFirst }
    /// Nothing tells a former member what stood when they left, or what they could read.
    var forgetsFormerMembers: Bool { isFirst }
    var keepsLastSeenAhead: Bool { isFirst }
    var hasShortNames: Bool { isFirst }
    var lacksDirectory: Bool { isFirst }
    var lacksFates: Bool { isFirst }

    // MARK: Levels 1 and 2

    var lacksMentionIndex: Bool { isBelowThird }
    var lacksJoinedRows: Bool { isBelowThird }
    var lacksIdentities: Bool { isBelowThird }
    var lacksDraftTimes: Bool { isBelowThird }
    var lacksInvitationRule: Bool { isBelowThird }
    var lacksRetentionDelay: Bool { isBelowThird }
    var takesRepliesToAnyEntry: Bool { isBelowThird }
    var shutsOutFormerMembers: Bool { isBelowThird }
    var promotesReturningGuests: Bool { isBelowThird }
    var ranksHeirsByAge: Bool { isBelowThird }
    var takesImportsAsNews: Bool { isBelowThird }
    var endsInvitationsByClock: Bool { isBelowThird }
    var letsOnlyWritersLiftRetention: Bool { isBelowThird }

    // MARK: Levels 1 to 3

    var lacksThreads: Bool { isBelowFourth }
    var lacksSecondFactors: Bool { isBelowFourth }
    var keepsTombstones: Bool { isBelowFourth }
}

extension ShardLevel {
    /// The level of release 0.3.0.
    package static let second: ShardLevel = ShardLevel(rawValue: 2)
    /// The level of release 0.4.0.
    package static let third: ShardLevel = ShardLevel(rawValue: 3)
}

extension OldDataQueries {
    /// Those of some shards whose rows go by old rules. An empty batch raises each.
    package func unraised(among shards: [UInt32], below level: ShardLevel = .previous) throws
        -> [UInt32]
    {
        try shards.filter { shard in
            let stamp: StampRow? = try view.row(.meta, KeySchema.stamp(shard: UInt16(shard)))
            return stamp?.level ?? level < level
        }
    }
}
