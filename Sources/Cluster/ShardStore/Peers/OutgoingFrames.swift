import Bytes
import RaftCore
import Replication

/// Collects what a step of the consensus lane says, so that each peer gets it in one write. The
/// Raft messages of all groups share one frame.
///
/// A *commit notice* is an append without entries. Unless the peer has a client that waits for it,
/// it may be held back, and then leaves with the next frame for that peer. If no frame comes in
/// time, the hold has cost a timer and delayed the peer's readers, who may be the next to write. So
/// where that happens repeatedly, notices leave at once for a while.
struct OutgoingFrames {
    /// A frame whose sender must hear if it is lost for certain.
    enum Request: Equatable {
        case forward(UInt64)
        case read(UInt64)
    }

    private struct Queue {
        var frames: [[UInt8]] = []
        /// Each with the place of its frame.
        var requests: [(place: Int, request: Request)] = []
        /// The frame of Raft messages. It goes last, so that a node hears where its commands are
        /// before it hears of their commit.
        var messages: ByteWriter = ByteWriter(capacity: 0)
        /// True if it has something that must go in this step.
        var isDue: Bool = false
        var heldUntilNs: UInt64?
        /// It rises with each hold that runs out, and falls by one with each notice.
        var penalty: Int = 0
        /// For each shard, the last entry with commands of the peer, until it hears of the commit.
        var awaited: SortedMap<GroupID, LogIndex> = SortedMap()

        mutating func mayHold(_ item: GroupMessage) -> Bool {
            guard case .append(_, _, let entries, let commit) = item.message.body else {
                return false
            }
            guard let index = awaited[item.group] else { return entries.isEmpty }
            if commit >= index { awaited.remove(item.group) }
            return false
        }

        /// Begins or continues a hold, and returns its end; nil if the notices must leave now.
        mutating func hold(at nowNs: UInt64) -> UInt64? {
            if let heldUntilNs {
                if nowNs < heldUntilNs { return heldUntilNs }
                penalty += StoreLimits.holdPenalty
                return nil
            }
            penalty = max(0, penalty - 1)
            // A single hold that runs out, as at the end of a burst, is forgiven.
            if penalty < StoreLimits.holdPenalty { heldUntilNs = nowNs + StoreLimits.holdNs }
            return heldUntilNs
        }
    }

    /// A frame has a limit, so a longer one must be sent before more is added.
    private static let frameBytesGoal: Int = 4 << 20

    /// One for each node to which a channel is open.
    private var queues: SortedMap<NodeNumber, Queue> = SortedMap()
    private var encoder: RaftMessageEncoder = RaftMessageEncoder()
    /// True if the caller must send before it adds another message.
    private(set) var isFull: Bool = false

    func isConnected(_ node: NodeNumber) -> Bool { queues.place(of: node) != nil }

    /// True if this step writes to a node.
    func isDue(_ node: NodeNumber) -> Bool {
        queues.place(of: node).map { queues[at: $0].isDue } ?? false
    }

    mutating func connect(_ node: NodeNumber) { _ = queues.place(of: node, default: Queue()) }

    mutating func disconnect(_ node: NodeNumber) { queues.remove(node) }

    /// Adds a frame. It is dropped if the node is not connected.
    mutating func add(_ frame: PeerFrame, to node: NodeNumber, as request: Request? = nil) {
        guard let place = queues.place(of: node) else { return }
        let count = queues[at: place].frames.count
        if let request { queues[at: place].requests.append((count, request)) }
        queues[at: place].frames.append(frame.encoded())
        queues[at: place].isDue = true
    }

    /// Adds a Raft message, for the node of the replica that it names.
    mutating func add(_ item: GroupMessage) {
        guard let place = queues.place(of: ReplicaName.node(of: item.message.to)) else { return }
        if queues[at: place].messages.count == 0 {
            queues[at: place].messages = ByteWriter(capacity: 256)
            queues[at: place].messages.write(frame: .raft)
        }
        encoder.append(item.group, item.message, to: &queues[at: place].messages)
        if queues[at: place].messages.count > Self.frameBytesGoal { isFull = true }
        if queues[at: place].mayHold(item) { return }
        queues[at: place].isDue = true
    }

    /// Notes that a node has commands in an entry, so that its notice is not held back.
    mutating func noteWaiting(_ node: NodeNumber, for shard: GroupID, at index: LogIndex) {
        if let place = queues.place(of: node) { queues[at: place].awaited.set(index, for: shard) }
    }

    /// Makes the notices due that may wait no longer, and returns until when the others may.
    mutating func holdNotices(at nowNs: UInt64, mayHold: Bool) -> UInt64? {
        var earliestNs: UInt64?
        for place in 0..<queues.count
        where !queues[at: place].isDue && queues[at: place].messages.count > 0 {
            if let untilNs = queues[at: place].hold(at: nowNs), mayHold {
                earliestNs = min(earliestNs ?? untilNs, untilNs)
            } else {
                queues[at: place].isDue = true
            }
        }
        return earliestNs
    }

    /// Sends what is due, and returns the requests that were lost.
    ///
    /// - Parameter write: returns how many frames it has taken, from the first on.
    mutating func send(by write: ([[UInt8]], NodeNumber) -> Int) -> [Request] {
        var lost: [Request] = []
        for place in 0..<queues.count where queues[at: place].isDue {
            let messages = exchange(&queues[at: place].messages, with: ByteWriter(capacity: 0))
            if messages.count > 0 { queues[at: place].frames.append(messages.bytes) }
            let taken = write(queues[at: place].frames, queues.keys[place])
            for item in queues[at: place].requests where item.place >= taken {
                lost.append(item.request)
            }
            // Answers and heartbeats may still fit. Requests must not overtake one that is lost.
            for next in queues[at: place].frames.indices.dropFirst(taken + 1)
            where !queues[at: place].requests.contains(where: { $0.place == next }) {
                _ = write([queues[at: place].frames[next]], queues.keys[place])
            }
            queues[at: place].frames.removeAll(keepingCapacity: true)
            queues[at: place].requests.removeAll(keepingCapacity: true)
            queues[at: place].isDue = false
            queues[at: place].heldUntilNs = nil
        }
        encoder.forget()
        isFull = false
        return lost
    }
}
