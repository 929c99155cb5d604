/// Decides when a node whose disk is short purges erased rows ahead of time. It is told once a
/// second.
///
/// A purge may rewrite many tables, so each needs new erasures, and the pause between two doubles.
struct EarlyPurge {
    private static let pauses: ClosedRange<Int> = 10...3_600
    /// A deletion comes in many steps. So many seconds are waited for the last one.
    private static let patience: Int = 30

    /// The count of erasures at the last purge; nil before the first.
    private var purged: UInt64?
    private var seen: UInt64 = 0
    private var pause: Int = 0
    private var sincePurge: Int = 0
    private var waited: Int = 0

    /// - Parameters:
    ///   - erasures: how many there were since the start.
    ///   - hasTombstones: the tables hold deletes, which may be those of an earlier run.
    mutating func isDue(isWanted: Bool, erasures: UInt64, hasTombstones: () -> Bool) -> Bool {
        let isSettled = exchange(&seen, with: erasures) == erasures
        sincePurge += 1
        guard isWanted, sincePurge >= pause,
            erasures > purged ?? 0 || purged == nil && hasTombstones()
        else { return false }
        waited += 1
        guard isSettled || waited >= Self.patience else { return false }
        if sincePurge > 2 * Self.pauses.upperBound { pause = 0 }
        pause = min(max(2 * pause, Self.pauses.lowerBound), Self.pauses.upperBound)
        (purged, sincePurge, waited) = (erasures, 0, 0)
        return true
    }
}
