/// The parts of a conversation that somebody may read: ascending, apart, none empty. Most people
/// have one; who was away from a group has more.
package struct Stretches: Equatable, Sendable {
    /// Beyond these, the oldest are forgotten.
    package static let countMax = 100

    /// The parts.
    package private(set) var ranges: [ClosedRange<EntrySequence>] = []

    /// Nothing.
    package init() {}

    /// Parts as they are stored; nil when they don't ascend, or touch.
    package init?(stored ranges: [ClosedRange<EntrySequence>]) {
        guard
            zip(ranges, ranges.dropFirst()).allSatisfy({
                $0.upperBound < $1.lowerBound && $1.lowerBound - $0.upperBound > 1
            })
        else { return nil }
        self.ranges = ranges
    }

    /// Adds what lies behind all others, as nothing else can; what touches the last part becomes
    /// one with it.
    package mutating func append(_ first: EntrySequence, through last: EntrySequence) {
        guard first <= last, ranges.last.map({ $0.upperBound < first }) ?? true else { return }
        if let before = ranges.last, before.upperBound + 1 == first {
            ranges[ranges.count - 1] = before.lowerBound...last
            return
        }
        ranges.append(first...last)
        if ranges.count > Self.countMax { ranges.removeFirst() }
    }

    /// The number of entries.
    package var count: UInt64 { ranges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) + 1 } }

    /// Whether an entry is among them.
    package func contains(_ seq: EntrySequence) -> Bool { ranges.contains { $0.contains(seq) } }

    /// How many entries there are up to one, itself included.
    package func count(upTo seq: EntrySequence) -> UInt64 {
        ranges.reduce(0) { count, range in
            guard seq >= range.lowerBound else { return count }
            return count + (min(seq, range.upperBound) - range.lowerBound) + 1
        }
    }

    /// Those entries whose places, counted from 0, lie in a range.
    package func entries(at places: Range<UInt64>) -> [ClosedRange<EntrySequence>] {
        var found: [ClosedRange<EntrySequence>] = []
        var start: UInt64 = 0
        for range in ranges {
            let end = start + (range.upperBound - range.lowerBound) + 1
            let part = places.clamped(to: start..<end)
            if !part.isEmpty {
                let first = range.lowerBound + (part.lowerBound - start)
                found.append(first...(first + (part.upperBound - part.lowerBound) - 1))
            }
            start = end
        }
        return found
    }
}
