package import ClusterModel
import Synchronization

/// A command that the service is to hand to a node which has its shard.
package struct RemoteCommand: Sendable {
    /// Its slot.
    package let slot: Slot
    package let bytes: [UInt8]
    /// Ends the detour, and returns whom to tell the outcome. It must be called once, and for a
    /// success only on the lane that gives the service's answers.
    package let finish: @Sendable () -> any CommandWaiter
}

/// Sends the commands of some shards by another node, and keeps their order when that begins or
/// ends: new commands wait until the old way is empty.
struct CommandDetour {
    private struct Switch {
        let shard: ShardID
        /// They stay as they are through a split, so that the child's commands do not overtake.
        let slots: ClosedRange<Slot>
        var held: [Proposal] = []
    }

    private final class Counts: Sendable {
        let bySlot = Mutex<[Slot: Int]>([:])
    }

    private var shards: Set<ShardID> = []
    private var switches: [Switch] = []
    private var outgoing: [RemoteCommand] = []
    private let unanswered = Counts()

    var isInUse: Bool { !shards.isEmpty || !switches.isEmpty }

    func isSwitching(_ shard: ShardID) -> Bool { switches.contains { $0.shard == shard } }

    mutating func set(_ shard: ShardID, slots: ClosedRange<Slot>?, isRemote: Bool) {
        guard isRemote ? shards.insert(shard).inserted : shards.remove(shard) != nil else { return }
        if let slots, !isSwitching(shard) { switches.append(Switch(shard: shard, slots: slots)) }
    }

    /// Returns false for a command that goes to the group here.
    mutating func take(_ proposal: Proposal) -> Bool {
        guard let slot = proposal.slot else { return false }
        if let place = switches.firstIndex(where: { $0.slots.contains(slot) }) {
            switches[place].held.append(proposal)
            return true
        }
        guard shards.contains(proposal.shard) else { return false }
        unanswered.bySlot.withLock { $0[slot, default: 0] += 1 }
        outgoing.append(
            RemoteCommand(slot: slot, bytes: proposal.command) { [unanswered] in
                unanswered.bySlot.withLock { $0[slot] = $0[slot].flatMap { $0 > 1 ? $0 - 1 : nil } }
                return proposal.waiter
            })
        return true
    }

    mutating func takeOutgoing() -> [RemoteCommand] { exchange(&outgoing, with: []) }

    /// Ends the switches whose commands are all decided, and returns what they held.
    mutating func release(hasLocalCommands: (ShardID) -> Bool) -> [Proposal] {
        var released: [Proposal] = []
        switches.removeAll { [unanswered] next in
            let isBusy =
                hasLocalCommands(next.shard)
                || unanswered.bySlot.withLock { $0.keys.contains(where: next.slots.contains) }
            if !isBusy { released += next.held }
            return !isBusy
        }
        return released
    }

    mutating func takeHeld() -> [Proposal] { exchange(&switches, with: []).flatMap(\.held) }
}
