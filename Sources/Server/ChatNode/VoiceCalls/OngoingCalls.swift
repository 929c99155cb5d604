import ChatModel
import Replication

/// What a node has lately heard of calls. Participants renew it every few seconds, and a call that
/// has been silent for a minute or two is forgotten.
struct OngoingCalls {
    struct Name: Hashable {
        let conversation: ConversationID
        let seq: EntrySequence
    }

    private struct Notes {
        var relays: [Name: NodeNumber] = [:]
        var speakers: [Name: Set<UserID>] = [:]
    }

    private static let turnMs: Milliseconds = 60_000

    private var (newer, older) = (Notes(), Notes())
    private var turn: Milliseconds = 0

    /// Forgets what was not renewed.
    mutating func age(nowMs: Milliseconds) {
        let now = nowMs / Self.turnMs
        if now == turn { return }
        (newer, older, turn) = (Notes(), now == turn + 1 ? newer : Notes(), now)
    }

    /// Chooses the node whose relay a call uses; nil if `living` is empty.
    ///
    /// Each call ranks the nodes in an order of its own, and begins at the first. If that alone
    /// decided, a call would move again when a dead node comes back. So a node keeps its choice,
    /// and each signal carries it to the others as their `hint`. Of two living choices the later in
    /// the order wins, which makes all nodes agree.
    mutating func relay(of call: Name, among living: [NodeNumber], hint: NodeNumber? = nil)
        -> NodeNumber?
    {
        let order = living.sorted { Self.rank($0, call) < Self.rank($1, call) }
        let kept = newer.relays[call] ?? older.relays[call]
        let choice = order.last { $0 == kept || $0 == hint } ?? order.first
        newer.relays[call] = choice
        return choice
    }

    /// Notes that a user has sent a signal, and returns all who have lately.
    mutating func speakers(in call: Name, adding user: UserID) -> Set<UserID> {
        newer.speakers[call, default: []].insert(user)
        return newer.speakers[call, default: []].union(older.speakers[call] ?? [])
    }

    /// The finalizer of SplitMix64. Swift's own hashes differ between processes.
    private static func rank(_ node: NodeNumber, _ call: Name) -> UInt64 {
        var bits = call.conversation.high &+ (call.seq << 16 | UInt64(node))
        bits = (bits ^ bits >> 30) &* 0xBF58_476D_1CE4_E5B9
        bits = (bits ^ bits >> 27) &* 0x94D0_49BB_1331_11EB
        return bits ^ bits >> 31
    }
}
