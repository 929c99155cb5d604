/// How much room a node's disk has for it.
package enum DiskRoom: String, Sendable {
    /// Enough.
    case ample
    /// New messages and media are refused, so that what makes room, erasures, cuts and compaction,
    /// still has some.
    case short
    /// Erasures alone are taken: the disk, or the budget, is used up.
    case exhausted
}

/// Decides what is refused and how large the ballast is, from what is free and what is stored: a
/// value, told at each tick.
///
///     room ──── 3/2 soft ────── soft ─────── 1/4 soft ──── 1/8 soft ── 0
///                   │             │              │             │
///          ample ◀──┘    short ◀──┘   exhausted ◀┼─────────────┘
///          ballast is written         ballast goes; no more exhausted
///
/// *Room* is what is free beside the largest ballast, however much of that lies there. So the
/// ballast can always grow while messages are taken, its size changes nothing about what is
/// refused, and neither can flap. What is below is counted in what is really free.
package struct DiskPolicy: Equatable, Sendable {
    /// What is seen of the disk.
    struct Reading: Equatable, Sendable {
        /// Bytes that the node may still take: of the volume, and of its budget.
        var freeBytes: UInt64
        /// Bytes of ballast that are written.
        var ballastBytes: UInt64
        /// Bytes of tables and memtables.
        var rowBytes: UInt64
        /// Something waits for room.
        var isWaiting: Bool
    }

    /// What becomes of the ballast.
    enum BallastStep: Equatable, Sendable {
        case keep, giveUp
        case resize(to: UInt64)
    }

    /// Below this room new messages are refused.
    package let softBytes: UInt64
    /// Bytes of the largest ballast.
    package let ballastBytesMax: UInt64
    /// The ballast grows in such steps. The first is room for two more segments of the log.
    private let stepBytes: UInt64
    private(set) var room = DiskRoom.ample
    private var lastRowBytes: UInt64 = .max

    /// Sized so that everything that was admitted finds its place: the memtables and the log behind
    /// them above the soft limit; below it, as ballast, the largest merge of level 0, whose output
    /// stands beside its inputs.
    init(memtableBytes: Int, logBytes: Int, segmentBytes: Int) {
        softBytes = UInt64(4 * memtableBytes + logBytes)
        ballastBytesMax = UInt64(8 * memtableBytes)
        stepBytes = UInt64(2 * segmentBytes)
    }

    /// The least budget in which messages are ever taken, with as much for themselves as is kept
    /// for what they need.
    package var budgetMin: UInt64 { ballastBytesMax + 2 * softBytes }

    /// What must be free for messages to be taken, beside a ballast of so many bytes.
    func keptBytes(besideBallast bytes: UInt64) -> UInt64 {
        ballastBytesMax - min(ballastBytesMax, bytes) + softBytes
    }

    /// Bytes that files may still take. They stop early, so that they never cost people their chat.
    func roomForFiles(_ reading: Reading) -> UInt64 {
        let kept = keptBytes(besideBallast: reading.ballastBytes) + softBytes / 2
        return reading.freeBytes - min(reading.freeBytes, kept)
    }

    /// Takes a reading; ``room`` is what follows from it.
    mutating func take(_ reading: Reading) -> BallastStep {
        let kept = keptBytes(besideBallast: reading.ballastBytes)
        let isPlenty = reading.freeBytes >= kept + softBytes / 2 && !reading.isWaiting
        let growth = reading.rowBytes - min(reading.rowBytes, lastRowBytes)
        lastRowBytes = reading.rowBytes
        let isUp = reading.freeBytes < softBytes / (room == .exhausted ? 4 : 8)
        if isUp {
            room = .exhausted
        } else if reading.freeBytes < kept || reading.isWaiting {
            room = .short
        } else if room == .exhausted || isPlenty {
            room = isPlenty ? .ample : .short
        }
        if reading.isWaiting || reading.freeBytes < softBytes / 4 {
            return reading.ballastBytes > 0 ? .giveUp : .keep
        }
        return room == .ample ? follow(reading, growth: growth) : .keep
    }

    /// The ballast has room to flush and then merge all rows, also those that will have come by the
    /// next tick at the pace of the last. Level 0 alone would not do: its merge rewrites the level
    /// below, and so does the purge that gives the space of erased rows back.
    private func follow(_ reading: Reading, growth: UInt64) -> BallastStep {
        let needed = 2 * (reading.rowBytes + growth)
        let wanted = min((needed / stepBytes + 1) * stepBytes, ballastBytesMax)
        let held = reading.ballastBytes
        // Where the file must be filled, catching up must leave the disk to the log.
        if held < wanted { return .resize(to: min(wanted, held + stepBytes + 4 * growth)) }
        // Each flush makes the rows smaller for a while.
        return held > min(2 * wanted, ballastBytesMax) ? .resize(to: wanted) : .keep
    }
}
