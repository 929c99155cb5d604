import ChatModel
import FanOut
import Replication

/// The leases of this node's sockets, and the notes about them that their owners are to get.
struct SocketLeases {
    typealias Note = NodeFrame.PresenceNote

    private struct Socket {
        var note: Note
        /// When other nodes last heard of it.
        var toldMs: Milliseconds?
    }

    private let leaseMs: Milliseconds
    private var sockets: [SessionEndpoint: Socket] = [:]
    private var nextLease: UInt64
    private var untold: [Note] = []

    init(node: NodeNumber, leaseMs: Milliseconds) {
        self.leaseMs = leaseMs
        nextLease = UInt64(node) << 48 + 1
    }

    mutating func open(_ endpoint: SessionEndpoint, for user: UserID) {
        guard sockets[endpoint] == nil else { return }
        sockets[endpoint] = Socket(note: Note(user: user, lease: nextLease, what: .active))
        nextLease += 1
    }

    /// Other nodes hear of changes, and otherwise often enough to keep the user here.
    mutating func note(_ what: Note.What, of endpoint: SessionEndpoint, nowMs: Milliseconds)
        -> Note?
    {
        guard let socket = sockets[endpoint] else { return nil }
        let note = Note(user: socket.note.user, lease: socket.note.lease, what: what)
        if let toldMs = socket.toldMs, note == socket.note, nowMs < toldMs + leaseMs / 4 {
            return note
        }
        untold.append(note)
        sockets[endpoint] = what == .left || what == .lost ? nil : Socket(note: note, toldMs: nowMs)
        return note
    }

    mutating func takeUntold() -> [Note] { exchange(&untold, with: []) }

    /// The leases that have not run out, in the order of their numbers.
    func living(nowMs: Milliseconds) -> [Note] {
        sockets.values.filter { nowMs < ($0.toldMs ?? 0) + leaseMs }.map(\.note).sorted {
            $0.lease < $1.lease
        }
    }
}
