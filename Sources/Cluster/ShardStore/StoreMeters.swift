import Synchronization

/// What a store counts. Written by its lanes, read by anyone.
package final class StoreMeters: Sendable {
    /// See ``ShardStore/erasureCount``.
    let erasures: Atomic<UInt64> = Atomic(0)
    /// See ``ShardStore/isDirectoryGone``.
    let isDirectoryGone: Atomic<Bool> = Atomic(false)
    private let applied = Atomic<UInt64>(0)
    private let appliedEntries = Atomic<UInt64>(0)
    private let busy = Atomic<UInt64>(0)
    private let work = Mutex<[ShardID: ShardWork]>([:])
    private let turns = Atomic<UInt64>(0)
    private let turnMicroseconds = Atomic<UInt64>(0)
    private let turnMicrosecondsMax = Atomic<UInt64>(0)
    private let dropped = Atomic<UInt64>(0)
    private let refused = Atomic<UInt64>(0)
    private let waitingBytes = Atomic<Int>(0)
    private let tablesAreBehind: Atomic<Bool> = Atomic(false)
    /// Bytes of frames of other nodes that wait for the consensus lane.
    private let waitingPeerBytes = Atomic<Int>(0)
    /// How many of 1,024 new commands are refused, since writes come faster than tables.
    private let refusedShare = Atomic<UInt32>(0)
    /// The sum of the shares: a command is refused whenever it passes a multiple of 1,024, so that
    /// the refusals lie evenly among the commands.
    private let shareSum = Atomic<UInt32>(0)

    /// Commands applied since the start.
    package var commands: UInt64 { applied.load(ordering: .relaxed) }
    /// Log entries applied since the start.
    package var entries: UInt64 { appliedEntries.load(ordering: .relaxed) }
    /// How long the apply lane has worked since the start, on entries and on other jobs.
    package var busyNanoseconds: UInt64 { busy.load(ordering: .relaxed) }
    /// The work for each shard that has applied an entry since the start.
    package var shards: [ShardID: ShardWork] { work.withLock { $0 } }
    /// Turns of the log.
    package var logTurns: UInt64 { turns.load(ordering: .relaxed) }
    /// Microseconds that they took: waiting, writing, syncing.
    package var logTurnMicroseconds: UInt64 { turnMicroseconds.load(ordering: .relaxed) }
    /// The longest of them.
    package var logTurnMicrosecondsMax: UInt64 { turnMicrosecondsMax.load(ordering: .relaxed) }
    /// Frames of other nodes that were dropped because the consensus lane could not keep up.
    package var peerFramesDropped: UInt64 { dropped.load(ordering: .relaxed) }
    /// Commands refused since the start because writes came faster than tables.
    package var refusals: UInt64 { refused.load(ordering: .relaxed) }
    /// Bytes of the commands that were given in here and are not yet applied.
    package var commandBytes: Int { waitingBytes.load(ordering: .relaxed) }
    /// True while the service should hold back those who write most, so that nobody is refused.
    package var areTablesBehind: Bool { tablesAreBehind.load(ordering: .relaxed) }

    /// Whether one more command is taken, as far as the tables go.
    func admits() -> Bool {
        let share = refusedShare.load(ordering: .relaxed)
        if share == 0 { return true }
        let (old, new) = shareSum.wrappingAdd(share, ordering: .relaxed)
        if old &>> 10 == new &>> 10 { return true }
        refused.add(1, ordering: .relaxed)
        return false
    }

    func note(pressure: Double, areTablesBehind: Bool) {
        tablesAreBehind.store(areTablesBehind, ordering: .relaxed)
        refusedShare.store(UInt32(min(1, max(0, pressure)) * 1_024), ordering: .relaxed)
    }

    func count(commandBytes: Int) { waitingBytes.add(commandBytes, ordering: .relaxed) }

    /// Whether a frame of another node may wait; when too many bytes do it counts as dropped.
    func takesPeerFrame(bytes: Int) -> Bool {
        let cost = bytes + StoreLimits.peerFrameOverhead
        let waiting = waitingPeerBytes.add(cost, ordering: .relaxed).newValue
        if waiting <= StoreLimits.peerBytesMax { return true }
        waitingPeerBytes.subtract(cost, ordering: .relaxed)
        dropped.add(1, ordering: .relaxed)
        return false
    }

    func tookPeerFrame(bytes: Int) {
        waitingPeerBytes.subtract(bytes + StoreLimits.peerFrameOverhead, ordering: .relaxed)
    }

    func logTurn(microseconds: UInt64) {
        turns.add(1, ordering: .relaxed)
        turnMicroseconds.add(microseconds, ordering: .relaxed)
        if microseconds > logTurnMicrosecondsMax {
            turnMicrosecondsMax.store(microseconds, ordering: .relaxed)
        }
    }

    func worked(nanoseconds: UInt64) { busy.add(nanoseconds, ordering: .relaxed) }

    func applied(commands count: Int, bytes: Int, nanoseconds: UInt64, to shard: ShardID) {
        work.withLock { work in
            var sum = work[shard] ?? ShardWork()
            sum.commands += UInt64(count)
            sum.bytes += UInt64(bytes)
            sum.nanoseconds += nanoseconds
            work[shard] = sum
        }
        applied.add(UInt64(count), ordering: .relaxed)
        appliedEntries.add(1, ordering: .relaxed)
    }
}
