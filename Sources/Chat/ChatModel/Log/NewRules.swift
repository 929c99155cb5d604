// All that waits for the last node of an upgrade from ``ShardLevel/previous``, besides the commands
// that are defined `since: 5`. When the next release begins, what apply asks here moves to
// `OldRules`, and the rest is deleted.

extension ShardLevel {
    private var isNewest: Bool { self >= .newest }

    /// An account can be restricted. If only restricted members are left, they go with the owner.
    package var restrictsAccounts: Bool { isNewest }
    /// The rows note who has seen a bot's token or another's invitation, and a dismissal ends them.
    package var tracesSecrets: Bool { isNewest }
    /// A device's token has a secret, of which the rows keep the hash. So a new key need not sign
    /// anybody out.
    package var keepsDeviceSecrets: Bool { isNewest }
    /// Wrong codes for turning a second factor off are counted apart.
    package var countsCodesApart: Bool { isNewest }
    /// A mark settles in bounded steps, and lists what it leaves unread behind.
    package var boundsMarks: Bool { isNewest }
    /// Long conversations index their notices, and tally the messages that are unread for nobody.
    package var indexesHistory: Bool { isNewest }
    /// A reaction is noted for the inbox of the message's author.
    package var notesReactions: Bool { isNewest }
    /// The meta shard keeps the settings of each node.
    package var sharesSettings: Bool { isNewest }
    /// A node can read that somebody types in a thread.
    package var knowsTypingInThreads: Bool { isNewest }
    /// A node can read the signals of calls.
    package var passesCallSignals: Bool { isNewest }
    /// A node answers roll calls.
    package var answersRollCalls: Bool { isNewest }
    /// A source answers the question for a user's inbox.
    package var answersInboxQuestions: Bool { isNewest }
    /// A formation names the level that all first nodes knew.
    package var isToldInFormation: Bool { isNewest }
}
