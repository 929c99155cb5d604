/// Many deadlines served by one timer: a ring with one bucket per tick.
///
/// Postponing a deadline costs nothing here. When an entry comes up, its owner checks whether it is
/// due and otherwise arms it again. A deadline beyond the ring comes up early, at the ring's far
/// end. (Varghese and Lauck, "Hashed and hierarchical timing wheels", 1987, scheme 4, with lazy
/// rearming.)
@usableFromInline
package struct TimingWheel<Entry: Sendable>: Sendable {
    @usableFromInline var buckets: [[Entry]]
    @usableFromInline let span: UInt64
    @usableFromInline var position: UInt64 = 0

    /// A ring of `span` ticks.
    package init(span: Int) {
        precondition(span > 1, "a wheel has at least two buckets")
        buckets = Array(repeating: [], count: span)
        self.span = UInt64(span)
    }

    /// The first tick at which an entry comes up; nil when there is none.
    @inlinable package var earliest: UInt64? {
        (position..<position + span).first { !buckets[Int($0 % span)].isEmpty }
    }

    /// Returns the tick at which the entry will come up: the next one at the earliest.
    @discardableResult
    @inlinable package mutating func arm(_ entry: Entry, at deadline: UInt64) -> UInt64 {
        let due = min(max(deadline, position + 1), position + span - 1)
        buckets[Int(due % span)].append(entry)
        return due
    }

    /// Advances towards `now` and takes the next entry on the way; nil when none is left.
    @inlinable package mutating func next(upTo now: UInt64) -> Entry? {
        // After a long pause one round sees everything.
        if now > position + span { position = now - span }
        while true {
            let index = Int(position % span)
            if let entry = buckets[index].popLast() { return entry }
            guard position < now else { return nil }
            buckets[index] = []
            position += 1
        }
    }
}
