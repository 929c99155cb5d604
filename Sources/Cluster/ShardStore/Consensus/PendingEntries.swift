import Bytes
import ClusterModel
import RaftCore
import Replication

/// This node's commands that are in a leader's log, until their entry is committed or replaced.
struct PendingEntries {
    private struct Pending {
        let index: LogIndex
        let term: Term
        let deadline: UInt64
        let waiters: DecidedEntry.Waiters
    }

    private struct Shard {
        /// By ascending index.
        var pending: [Pending] = []
        /// The term of the newest committed entry.
        var term: Term = 0

        mutating func fail(_ error: ServiceError, where isOver: (Pending) -> Bool) {
            for item in pending where isOver(item) { item.waiters.fail(error) }
            pending.removeAll(where: isOver)
        }
    }

    private var shards: SortedMap<GroupID, Shard> = SortedMap()

    var isEmpty: Bool { shards.values.allSatisfy(\.pending.isEmpty) }

    func proposals(of shard: GroupID) -> [[Proposal]] {
        shards[shard]?.pending.map(\.waiters.proposals) ?? []
    }

    /// Has proposals wait for an entry, until the tick `deadline`.
    mutating func add(
        _ waiters: DecidedEntry.Waiters, of shard: GroupID, index: LogIndex, term: Term,
        deadline: UInt64
    ) {
        if waiters.proposals.isEmpty { return }
        let place = shards.place(of: shard, default: Shard())
        let before = shards[at: place].pending.lastIndex { $0.index <= index }
        shards[at: place].pending.insert(
            Pending(index: index, term: term, deadline: deadline, waiters: waiters),
            at: before.map { $0 + 1 } ?? 0)
    }

    /// Joins a committed entry with those who wait for it, and fails those whom it has replaced.
    mutating func decide(_ committed: CommittedEntry) -> DecidedEntry {
        let (entry, place) = (committed.entry, shards.place(of: committed.group, default: Shard()))
        #if PlantedBugs
            let checksTerm = !PlantedBug.answerByIndex.isOn
        #else
            let checksTerm = true
        #endif
        if entry.term > shards[at: place].term, checksTerm {
            shards[at: place].term = entry.term
            // What an older term had behind this entry will never be committed.
            shards[at: place].fail(.leaderless) { $0.index > entry.index && $0.term < entry.term }
        }
        var waiters: [DecidedEntry.Waiters] = []
        var count = 0
        for item in shards[at: place].pending {
            if item.index > entry.index { break }
            count += 1
            if item.index < entry.index {
                // A snapshot has passed over its entry.
                item.waiters.fail(.unknownOutcome)
            } else if checksTerm, item.term != entry.term {
                item.waiters.fail(.leaderless)
            } else {
                waiters.append(item.waiters)
            }
        }
        shards[at: place].pending.removeFirst(count)
        return DecidedEntry(shard: committed.group, entry: entry, waiters: waiters)
    }

    /// Tells those whose deadline has come that nobody knows the outcome.
    mutating func expire(at tick: UInt64) {
        for place in 0..<shards.count {
            shards[at: place].fail(.unknownOutcome) { $0.deadline <= tick }
        }
    }
}
