import ChatEngine
import ChatModel
import LSMTree
import Platform
import RaftCore
import Synchronization

/// Reads the rows that commands will need while the log syncs them, several at a time.
///
/// Apply reads its rows one after the other, and all shards wait while it waits for the disk. The
/// prefetcher only fills the caches, so it cannot change a result. That doubles the look-ups, so it
/// rests unless such reads have lately gone to the disk.
final class RowPrefetcher: Sendable {
    private static let activeNs: UInt64 = 10_000_000_000
    /// The commands of an entry are divided among the lanes in shares of at least so many.
    private static let shareMin: Int = 4

    private let tree: Tree
    private let files: any FileSystem
    private let clock: any Clock
    private let lanes: LanePool
    /// The monotonic time at which it rests again; 0 while it does.
    private let activeUntilNs: Atomic<UInt64> = Atomic(0)

    init(tree: Tree, files: any FileSystem, clock: any Clock, lanes: LanePool) {
        (self.tree, self.files, self.clock, self.lanes) = (tree, files, clock, lanes)
    }

    /// Begins to watch the reads of the calling thread. Beginning and end cost a system call each.
    func beginWatch() -> Int { files.deviceReadsOfThread }

    /// Becomes active if the same thread has waited for the disk since then.
    func endWatch(_ watch: Int) {
        guard files.deviceReadsOfThread != watch else { return }
        activeUntilNs.store(clock.monotonicNanoseconds() + Self.activeNs, ordering: .relaxed)
    }

    /// Begins to read for some entries. What finds the lanes full is left to apply.
    func prefetch(_ entries: [RaftCore.Entry]) {
        let untilNs = activeUntilNs.load(ordering: .relaxed)
        guard untilNs > 0, clock.monotonicNanoseconds() < untilNs else { return }
        for entry in entries where entry.kind == .command {
            guard let commands = try? CommandBatch(decoding: entry.payload).commands else {
                continue
            }
            let shares = min(lanes.count, (commands.count + Self.shareMin - 1) / Self.shareMin)
            for share in 0..<shares {
                _ = lanes.run { [self] in read(commands, every: shares, from: share) }
            }
        }
    }

    /// The lanes take the commands in turn, so that all stay ahead of apply.
    private func read(_ commands: CommandList, every step: Int, from first: Int) {
        let queries = ChatQueries(tree.snapshot())
        var place = 0
        let watch = beginWatch()
        commands.visit { bytes in
            // Apply meets the same errors, and reports them.
            if place % step == first { try? queries.touchRows(of: CommandCodec.decode(bytes)) }
            place += 1
        }
        endWatch(watch)
    }
}
