import Bytes
import ChatModel
import Synchronization

/// Tells which conversations and lists of one shard cannot have changed between two turns.
///
/// Identifiers are hashed into a fixed number of cells, and a cell holds the last turn that was
/// taken for any of its identifiers. So apply pays one store for a change, nothing is ever evicted,
/// and a collision only makes a reader look at rows that have not changed.
///
/// The cells speak only for an unbroken run of turns. A start or an installed snapshot leaves a
/// gap in the turns, and so begins a new run without being announced.
// The cells are atomic, and only the apply lane writes them.
final class RecentTurns: @unchecked Sendable {
    /// The hash of a conversation or a user.
    struct Key: Sendable {
        fileprivate let hash: UInt64

        init<Kind>(_ id: Identifier<Kind>) { hash = SplitMix64.mix(id.high ^ id.low) }
    }

    /// What may differ between the rows of two turns.
    enum Difference {
        case nothing
        case cells(RecentTurns, above: Turn)
        case anything

        func mayInclude<Kind>(_ id: Identifier<Kind>) -> Bool {
            switch self {
            case .nothing: false
            case .cells(let recent, let turn):
                recent.cell(Key(id)).pointee.load(ordering: .relaxed) > turn
            case .anything: true
            }
        }
    }

    private let cells: UnsafeMutablePointer<Atomic<Turn>>
    private let count: Int
    /// The cells have every turn of this range but its first. The lock publishes them to readers.
    private let run = Mutex<ClosedRange<Turn>>(0...0)

    init(bytes: Int) {
        count = max(bytes / MemoryLayout<Turn>.size, 1)
        cells = .allocate(capacity: count)
        for index in 0..<count { (cells + index).initialize(to: Atomic(0)) }
    }

    deinit { cells.deinitialize(count: count).deallocate() }

    /// Notes all that a turn was taken for.
    func note(_ keys: [Key], in turn: Turn) {
        for key in keys { cell(key).pointee.store(turn, ordering: .relaxed) }
        run.withLock { $0 = ($0.upperBound == turn - 1 ? $0.lowerBound : turn - 1)...turn }
    }

    /// Compares two turns, in either order. Turn 0 stands for unknown rows.
    func difference(_ one: Turn, _ other: Turn) -> Difference {
        guard one > 0, other > 0 else { return .anything }
        if one == other { return .nothing }
        let isCovered = run.withLock { $0.contains(one) && $0.contains(other) }
        return isCovered ? .cells(self, above: min(one, other)) : .anything
    }

    private func cell(_ key: Key) -> UnsafeMutablePointer<Atomic<Turn>> {
        cells + Int(key.hash.multipliedFullWidth(by: UInt64(count)).high)
    }
}
