import Bytes
import ChatModel

/// How often a shard's clock fell, and from when to when the last times. Whatever was written
/// before a fall was written before the time to which the clock fell.
struct ClockFalls: Equatable, PortableRecord {
    private struct Fall: Equatable, PortableRecord {
        var fromMs: Milliseconds
        /// 0: the clock was right before this fall, and wrong after it.
        var toMs: Milliseconds
        /// The shard's inner time.
        var innerMs: Milliseconds

        static var blank: Self { Self(fromMs: 0, toMs: 0, innerMs: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("fromMs", &fromMs, shown: \.asTime)
            try coder.field("toMs", &toMs, shown: \.asTime)
            try coder.field("innerMs", &innerMs, shown: \.asTime)
        }
    }

    private static let keptMax = 8
    /// A clock that is set to the wrong time zone is off by at most this.
    private static let zonesMs: Milliseconds = 26 * 3_600_000
    /// How long a shard may have been without a batch, twice.
    private static let slackMs: Milliseconds = 20 * 60_000

    private(set) var count: UInt64 = 0
    private var last: [Fall] = []

    mutating func fell(
        from fromMs: Milliseconds, to toMs: Milliseconds, innerMs: Milliseconds
    ) {
        count += 1
        if last.count == Self.keptMax { last.removeFirst() }
        last.append(Fall(fromMs: fromMs, toMs: max(toMs, 2) - 1, innerMs: innerMs))
    }

    /// Forgets the falls that a leap takes back: the clock was right before them.
    ///
    /// A server that was off leaps too, and a night is longer than a fall of hours, so only a leap
    /// of the same size within a day takes back a short fall. A long one is taken back once the
    /// clock is about where it would be without it: small servers start years in the past until
    /// they get the time.
    mutating func leapt(from fromMs: Milliseconds, to toMs: Milliseconds, innerMs: Milliseconds) {
        let leapMs = toMs - fromMs
        for (place, fall) in last.enumerated() where fall.toMs > 0 {
            let fallMs = fall.fromMs &- fall.toMs
            let ageMs = innerMs - min(fall.innerMs, innerMs)
            let isTakenBack =
                fallMs <= Self.zonesMs
                ? ageMs <= Self.zonesMs && max(fallMs, leapMs) - min(fallMs, leapMs) <= Self.slackMs
                : toMs &+ min(fallMs / 10, Self.zonesMs) >= fall.fromMs &+ ageMs
            // If the clock was a little ahead before it fell, that part of the fall stays.
            if isTakenBack { last[place].toMs = toMs < fall.fromMs ? toMs : 0 }
        }
    }

    /// Whether something has another time by these falls than by others.
    func areOther(than falls: ClockFalls) -> Bool { last != falls.last }

    /// The latest time at which something can have been written that is from before all falls but
    /// the first `known`; nil: there is no such limit.
    func limit(since known: UInt64) -> Milliseconds? {
        let newer = count - min(known, count)
        let limit = last.suffix(Int(clamping: newer)).map(\.toMs).filter { $0 > 0 }.min()
        guard limit == nil, newer > last.count else { return limit }
        // A forgotten fall may have been the one that put the clock right. All that are kept were
        // taken back, so the clock was right when they began.
        return last.map(\.fromMs).max()
    }

    // MARK: In rows

    init() {}

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("count", &count)
        let kept = Int(min(count, UInt64(Self.keptMax)))
        if last.isEmpty { last = Array(repeating: .blank, count: kept) }
        for place in last.indices { try coder.field(&last[place]) }
        coder.show(["last": last])
    }
}

/// Which entries of a conversation were written before which fall of the clock.
struct EntryEras: Equatable, PortableRecord {
    private struct Era: Equatable, PortableRecord {
        var last: EntrySequence
        var falls: UInt64

        static var blank: Self { Self(last: 0, falls: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("lastSeq", &last)
            try coder.field("falls", &falls)
        }
    }

    private static let keptMax = 8

    /// The falls before the newest entry.
    private var falls: UInt64 = 0
    /// What was written before other falls, ascending.
    private var earlier: [Era] = []

    /// Of a conversation that begins after so many falls.
    init(falls: UInt64 = 0) {
        self.falls = falls
    }

    var isEmpty: Bool { falls == 0 }

    /// An entry follows on `last`, after so many falls.
    mutating func goOn(after last: EntrySequence, falls now: UInt64) {
        guard now != falls else { return }
        if last > earlier.last?.last ?? 0 {
            earlier.append(Era(last: last, falls: falls))
            if earlier.count > Self.keptMax {
                // Better shown a little early than in days to come.
                let oldest = earlier.removeFirst()
                earlier[0].falls = oldest.falls
            }
        }
        falls = now
    }

    /// The falls before an entry.
    func falls(before seq: EntrySequence) -> UInt64 {
        earlier.first { seq <= $0.last }?.falls ?? falls
    }

    // MARK: In rows

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("falls", &falls)
        try coder.require(falls > 0, "falls of the clock")
        try coder.field("earlier", &earlier, as: .list(max: Self.keptMax))
    }
}
