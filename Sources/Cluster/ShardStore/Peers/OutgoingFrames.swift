import Bytes
import RaftCore
import Replication

/// Collects what a step of the consensus lane says, so that each peer gets it in one write. The
/// Raft messages of all groups share one frame.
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
        queues[at: place].isDue = true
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
            queues[at: place].frames.removeAll(keepingCapacity: true)
            queues[at: place].requests.removeAll(keepingCapacity: true)
            queues[at: place].isDue = false
        }
        encoder.forget()
        isFull = false
        return lost
    }
}
