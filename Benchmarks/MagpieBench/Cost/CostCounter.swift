/// What `magpie-bench cost` counts, by its name in the results.
enum CostMetric: String, CaseIterable, Sendable {
    case instructions, allocations
    case systemCalls = "system calls"
    case threadSwitches = "thread switches"
    case syncs
}

/// One way to count what the processes of some nodes do.
protocol CostCounter: AnyObject {
    /// The words before the server's own.
    var wrapper: [String] { get }
    /// The nodes' clock, if counting slows them down so much that it must be held.
    var clock: HeldClock? { get }

    /// Makes the processes countable.
    func begin(in servers: [Int32]) throws
    /// Counts the processes together, for as long as `work` takes. A counter that has details keeps
    /// them under `name`, if there is one.
    func sample(_ servers: [Int32], named name: String?, during work: () throws -> Void) throws
        -> CostSample
}
