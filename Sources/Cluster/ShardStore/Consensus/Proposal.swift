import ClusterModel
import Replication

/// A command on its way to its shard's log.
struct Proposal: Sendable {
    /// A proposal is copied at every step, and one reference is far cheaper to copy than these two.
    private final class Parts: Sendable {
        let command: [UInt8]
        let waiter: any CommandWaiter
        private let meters: StoreMeters?

        init(_ command: [UInt8], _ waiter: any CommandWaiter, _ meters: StoreMeters?) {
            (self.command, self.waiter, self.meters) = (command, waiter, meters)
            meters?.count(commandBytes: command.count)
        }

        deinit { meters?.count(commandBytes: -command.count) }
    }

    var shard: GroupID
    /// If set, the command goes to whichever shard owns this slot.
    var slot: Slot?
    private let parts: Parts

    /// `meters` count the command's bytes for as long as it is held anywhere.
    init(
        shard: GroupID, slot: Slot? = nil, command: [UInt8], waiter: any CommandWaiter,
        meters: StoreMeters? = nil
    ) {
        (self.shard, self.slot, parts) = (shard, slot, Parts(command, waiter, meters))
    }

    var command: [UInt8] { parts.command }
    var waiter: any CommandWaiter { parts.waiter }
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
