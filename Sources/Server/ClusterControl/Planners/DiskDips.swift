import ChatModel
import Replication

/// Tells a disk that is short of room for a moment from one that has shrunk. Moves take long and
/// splits are never undone, so neither should follow a large temporary file.
struct DiskDips {
    /// A disk dips once it has less than this share of its former capacity.
    private static let share: Double = 0.9

    private var settled: [NodeNumber: UInt64] = [:]
    private var sinceMs: [NodeNumber: Milliseconds] = [:]

    /// What each disk that dips at present had before.
    var formerCapacities: [NodeNumber: UInt64] { settled.filter { sinceMs[$0.key] != nil } }

    /// Takes the capacities of the connected nodes. A dip that lasts for `sustainMs` is accepted.
    mutating func step(
        _ capacities: [NodeNumber: UInt64], sustainMs: Milliseconds, nowMs: Milliseconds
    ) {
        var next = DiskDips()
        for (node, capacity) in capacities {
            let (former, startMs) = (settled[node] ?? capacity, sinceMs[node] ?? nowMs)
            let isDipping =
                Double(capacity) < Double(former) * Self.share && nowMs < startMs + sustainMs
            next.settled[node] = isDipping ? former : capacity
            next.sinceMs[node] = isDipping ? startMs : nil
        }
        self = next
    }
}
