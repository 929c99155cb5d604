/// Tenths of a second since a table's start. They last for 13 years.
typealias Tick = UInt32

extension Tick {
    static var never: Tick { .max }
    static var milliseconds: UInt64 { 100 }
}

/// Finds the records that may be due, at a cost of one bit for each record.
///
/// Each block of neighbouring records has a *bound*, before which none of them is due. Postponing a
/// deadline leaves the bound alone. A sweep goes through the bounds and hands out the blocks whose
/// bound has passed; the owner looks at their records and notes the deadlines that remain.
struct DeadlineSweep {
    static var blockRecords: UInt32 { 32 }

    private var bounds: [Tick] = []
    /// The block at which the sweep goes on; 0 between sweeps.
    private var position = 0

    /// No block is due before this tick. It is 0 during a sweep.
    var earliest: Tick { position > 0 ? 0 : bounds.reduce(.never, min) }

    /// Notes a new deadline, or one that has moved closer.
    mutating func note(_ deadline: Tick, of record: UInt32) {
        let block = Int(record / Self.blockRecords)
        while bounds.count <= block { bounds.append(.never) }
        bounds[block] = min(bounds[block], deadline)
    }

    /// Returns the records of the next due block and forgets its bound; nil ends the sweep.
    mutating func takeBlock(dueAt now: Tick) -> Range<UInt32>? {
        guard let block = (position..<bounds.count).first(where: { bounds[$0] <= now }) else {
            position = 0
            return nil
        }
        position = block + 1
        bounds[block] = .never
        return UInt32(block) * Self.blockRecords..<UInt32(position) * Self.blockRecords
    }
}
