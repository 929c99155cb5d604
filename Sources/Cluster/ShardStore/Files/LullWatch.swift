/// Says when a burst of writes has ended, so that a cut can spare the next start its replay.
///
/// A lower limit for the memtable would shorten the replay too, but a busy store would then flush
/// small tables, and merge each row more often. In a lull the cut costs next to nothing: at that
/// pace, the cut that age brings would make a table less than twice as large. A steady pace is
/// never a lull, however slow it is.
struct LullWatch {
    /// The pace is measured over this time.
    static let windowMs: UInt64 = 2_000
    /// Less than this is replayed in a fraction of a second, and is not worth a table.
    static let bytesMin: Int = 8 << 20

    private var sample: (ms: UInt64, bytes: Int)?

    /// When it wants to look again; nil while little would be replayed.
    var dueMs: UInt64? { sample.map { $0.ms &+ Self.windowMs } }

    /// - Parameters:
    ///   - bytes: what a start would replay. It only grows until the watch is made anew.
    ///   - ageMsMax: the time after which a cut comes anyway.
    mutating func isLull(bytes: Int, nowMs: UInt64, ageMsMax: UInt64) -> Bool {
        guard bytes >= Self.bytesMin, nowMs >= dueMs ?? 0 else { return false }
        defer { sample = (nowMs, bytes) }
        guard let sample else { return false }
        let bytesPerMs = Double(bytes - sample.bytes) / Double(nowMs - sample.ms)
        return bytesPerMs * Double(ageMsMax) < Double(bytes)
    }
}
