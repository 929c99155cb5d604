package import ChatModel
import NodeCore

/// Finds the conversations that cause the most work, in bounded memory.
///
/// This is Space-Saving (Metwally, Agrawal and El Abbadi, 2005): a conversation without a counter
/// takes over the lightest one, with its weight. So each conversation with more than a 32nd of the
/// work has a counter in the end. Its counts start at the takeover, and are never too high.
///
/// The conversations are no labels of metrics, because a local request for those needs no token.
package struct BusyConversations {
    static let countersMax = 32
    private static let slotsMax = 1 << 20

    /// What one conversation has caused.
    struct Count: Equatable {
        let conversation: ConversationID
        var changes = 0
        var deliveries = 0

        var weight: Int { changes * WorkShares.change + deliveries * WorkShares.telling }

        mutating func add(_ other: Count) {
            changes += other.changes
            deliveries += other.deliveries
        }
    }

    /// What was counted in one period. That includes the events of remote shards.
    package struct Counts {
        var conversations: [Count] = []
        /// The slot of each change. Only nodes without learners pay for adding them up.
        var slots: [Slot] = []
    }

    private var slots: [Slot] = []
    private var counters: [(count: Count, weight: Int)] = []

    package init() {}

    /// Counts one entry or read mark, and the sockets that heard of it.
    package mutating func note(_ conversation: ConversationID, deliveries: Int) {
        if slots.count < Self.slotsMax { slots.append(conversation.slot) }
        let new = Count(conversation: conversation, changes: 1, deliveries: deliveries)
        var lightest = (place: 0, weight: Int.max)
        for place in counters.indices {
            if counters[place].count.conversation == conversation {
                counters[place].count.add(new)
                counters[place].weight += new.weight
                return
            }
            let weight = counters[place].weight
            if weight < lightest.weight { lightest = (place, weight) }
        }
        if counters.count < Self.countersMax {
            counters.append((new, new.weight))
        } else {
            counters[lightest.place] = (new, lightest.weight + new.weight)
        }
    }

    /// Returns the counts, and starts again from nothing.
    package mutating func take() -> Counts {
        defer {
            counters.removeAll(keepingCapacity: true)
            slots = []
        }
        return Counts(conversations: counters.map(\.count), slots: slots)
    }
}
