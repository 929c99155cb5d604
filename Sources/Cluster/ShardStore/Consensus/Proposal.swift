import ClusterModel
import Replication

/// A command on its way to its shard's log.
struct Proposal: Sendable {
    var shard: GroupID
    /// If set, the command goes to whichever shard owns this slot.
    var slot: Slot?
    let command: [UInt8]
    let waiter: any CommandWaiter
}

extension Array {
    /// The end of the elements from `first` on that fit into one log entry; at least one is taken.
    func endOfEntry(from first: Int, bytes: (Element) -> Int) -> Int {
        var total = 0
        for next in first..<count {
            total += bytes(self[next])
            if next > first, total > StoreLimits.entryBytesMax { return next }
        }
        return count
    }
}
