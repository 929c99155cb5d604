import Platform
import Synchronization

/// Gathers short uploads whose last bytes have come, and has lanes finish them in batches.
///
/// A sync, a log entry and the threads that they wake cost the same for one upload as for many. So
/// a lane takes several that wait, and what comes meanwhile waits for its next turn. A lone upload
/// never waits. Another lane joins in only when enough waits to make a good batch for it.
///
/// The lane that writes a batch also syncs it. A lane that only syncs would share nothing, because
/// a fast disk is done before the next upload is hashed. On two cores, a second lane would only
/// wait for the same volume with half the batch. Batches go through the page cache: `O_DIRECT`
/// would block the lane, and the first download would have to read the disk.
final class UploadBatches<Item: Sendable>: Sendable {
    private struct State {
        var waiting: [(item: Item, bytes: Int)] = []
        var bytes: Int = 0
        /// The lanes that have no job.
        var idle: [Int]
        /// Whether a lane was woken that has not looked yet.
        var isAwaitingLane: Bool = false
    }

    /// Hashing so many bytes takes about a millisecond without SHA instructions.
    private static var joiningBytes: Int { 256 << 10 }
    /// The first upload of a batch waits for the last. With larger batches, all clients wait for
    /// one lane together, and the other cores are idle.
    private static var batchBytesMax: Int { 512 << 10 }
    /// A shorter upload takes about as long as one of this size.
    private static var itemBytesMin: Int { 16 << 10 }

    private let lanes: LanePool
    private let finish: @Sendable ([Item]) -> Void
    private let state: Mutex<State>

    /// `finish` gets each batch on one of the `lanes`, which run nothing else.
    init(lanes: LanePool, finish: @escaping @Sendable ([Item]) -> Void) {
        self.lanes = lanes
        self.finish = finish
        state = Mutex(State(idle: Array(0..<lanes.count)))
    }

    /// Adds an upload. False if too many wait or the lanes have stopped, and then nothing happens.
    func add(_ item: Item, bytes: Int) -> Bool {
        state.withLock { state in
            guard state.waiting.count < lanes.limit else { return false }
            let bytes = max(bytes, Self.itemBytesMin)
            let isWanted =
                state.idle.count == lanes.count
                || !state.isAwaitingLane && state.bytes + bytes >= Self.joiningBytes
            if isWanted, let lane = state.idle.last {
                guard lanes.run(at: lane, { [self] in work(on: lane) }) else { return false }
                state.idle.removeLast()
                state.isAwaitingLane = true
            }
            state.waiting.append((item, bytes))
            state.bytes += bytes
            return true
        }
    }

    private func work(on lane: Int) {
        while let batch = takeBatch(on: lane) { finish(batch) }
    }

    private func takeBatch(on lane: Int) -> [Item]? {
        state.withLock { state in
            state.isAwaitingLane = false
            var (batch, bytes) = ([Item](), 0)
            for waiting in state.waiting where bytes < Self.batchBytesMax {
                batch.append(waiting.item)
                bytes += waiting.bytes
            }
            state.waiting.removeFirst(batch.count)
            state.bytes -= bytes
            if batch.isEmpty { state.idle.append(lane) }
            return batch.isEmpty ? nil : batch
        }
    }
}
