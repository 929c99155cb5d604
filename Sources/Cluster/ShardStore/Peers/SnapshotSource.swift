import Bytes
import ClusterModel
import LSMTree
import Platform
import RaftCore
import Replication

/// The sender's side of shard snapshots: pins a state of the tree together with the position it
/// stands for, and reads rows from it, a few chunks ahead of the questions.
///
/// The receiver asks at its own pace and names where it stands, so nothing is buffered here, a
/// question may be repeated, and a broken connection costs nothing: the state stays pinned for a
/// while. A pinned state keeps every table of its moment on the disk, and what was erased since in
/// them. So there are few, and each ends on a timer: soon after its last rows were sent, or when
/// nobody asks for it.
// Confined to its lane, but for `ask`.
final class SnapshotSource: @unchecked Sendable {
    typealias Pin =
        @Sendable (GroupID, @escaping @Sendable (PinnedShard?) -> Void) -> Void

    private struct Export {
        let id: UInt64
        let node: NodeNumber
        let snapshot: Snapshot
        let position: ShardPosition
        let offspring: Offspring
        let ranges: [KeyRange]
        let madeMs: Milliseconds
        /// When it is let go of unless it is asked for.
        var endMs: Milliseconds
        /// The receiver has asked for more of it, so it got the first answer.
        var isKnown = false
        var window = ChunkWindow()
    }

    private let owners: SlotOwners
    private let keyspaces: [KeyspaceOptions]
    private let clock: any Clock
    private let lane: any Lane
    /// Pins the state of a shard, on the apply lane, and answers it.
    private let pin: Pin
    private let send: @Sendable (PeerFrame, NodeNumber) -> Void
    private let failed: @Sendable (StoreFailure) -> Void
    private var exports: [Export] = []
    /// Which shard is being pinned for a node.
    private var pinning: [NodeNumber: GroupID] = [:]
    private var nextExport: UInt64
    private var isTimed = false

    init(
        owners: SlotOwners, keyspaces: [KeyspaceOptions], clock: any Clock, lane: any Lane,
        firstExport: UInt64, pin: @escaping Pin,
        send: @escaping @Sendable (PeerFrame, NodeNumber) -> Void,
        failed: @escaping @Sendable (StoreFailure) -> Void
    ) {
        self.owners = owners
        self.keyspaces = keyspaces
        self.clock = clock
        self.lane = lane
        self.pin = pin
        self.send = send
        self.failed = failed
        nextExport = firstExport
    }

    /// Takes a receiver's question; from any thread.
    func ask(_ cursor: SnapshotCursor, from node: NodeNumber) {
        lane.submit { [self] in
            dropIdle()
            if cursor.export == 0 {
                begin(cursor, node)
            } else if let place = exports.firstIndex(where: {
                $0.id == cursor.export && $0.node == node
            }) {
                exports[place].isKnown = true
                answer(cursor, place)
            } else {
                refuse(cursor, node)
            }
        }
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    private func dropIdle() {
        let now = nowMs
        exports.removeAll { now >= $0.endMs }
    }

    /// Looks again and again for states whose time is over, as long as there are any.
    private func watch() {
        if isTimed || exports.isEmpty { return }
        isTimed = true
        lane.submit(after: StoreLimits.exportCheck) { [self] in
            isTimed = false
            dropIdle()
            watch()
        }
    }

    private func begin(_ cursor: SnapshotCursor, _ node: NodeNumber) {
        // A receiver whose first answer takes long asks again. One answer comes of the pin that is
        // under way; one that was sent already is sent again, from the same state.
        if pinning[node] == cursor.shard { return }
        let now = nowMs
        if let place = exports.firstIndex(where: {
            $0.node == node && $0.position.shard == cursor.shard && !$0.isKnown
                && now < $0.madeMs + StoreLimits.exportFreshMs
        }) {
            return answer(cursor, place)
        }
        // A receiver that begins anew has forgotten what it was sent before.
        exports.removeAll { $0.node == node }
        pinning[node] = nil
        guard exports.count + pinning.count < StoreLimits.exportsMax else {
            return refuse(cursor, node)
        }
        pinning[node] = cursor.shard
        pin(cursor.shard) { [self] pinned in
            lane.submit { [self] in take(pinned, cursor, node) }
        }
    }

    private func take(
        _ pinned: PinnedShard?, _ cursor: SnapshotCursor, _ node: NodeNumber
    ) {
        // Otherwise the receiver wants another shard by now.
        guard pinning[node] == cursor.shard else { return }
        pinning[node] = nil
        guard let pinned else {
            return refuse(cursor, node)
        }
        nextExport += 1
        let now = nowMs
        exports.append(
            Export(
                id: nextExport, node: node, snapshot: pinned.rows, position: pinned.position,
                offspring: pinned.offspring,
                ranges: pinned.offspring.ranges(of: cursor.shard, owners).map(\.keys), madeMs: now,
                endMs: now + StoreLimits.exportIdleMs))
        answer(cursor, exports.count - 1)
        watch()
    }

    private func refuse(_ cursor: SnapshotCursor, _ node: NodeNumber) {
        send(.snapshotRefused(shard: cursor.shard, export: cursor.export), node)
    }

    private func answer(_ cursor: SnapshotCursor, _ place: Int) {
        exports[place].endMs = max(exports[place].endMs, nowMs + StoreLimits.exportGraceMs)
        exports[place].window.noteAsked(cursor, nowMs: nowMs)
        while let next = exports[place].window.next {
            let lastKey = sendChunk(at: next, place)
            exports[place].window.noteSent(upTo: lastKey)
        }
    }

    /// Returns the chunk's last key if the stream goes on behind it.
    private func sendChunk(at cursor: SnapshotCursor, _ place: Int) -> [UInt8]? {
        let (export, ranges) = (exports[place], exports[place].ranges)
        guard cursor.shard == export.position.shard,
            let keyspace = keyspaces.first(where: { $0.keyspace.rawValue == cursor.keyspace }),
            Int(cursor.range) < ranges.count
        else {
            refuse(cursor, export.node)
            return nil
        }
        let range = ranges[Int(cursor.range)]
        // Behind the last key: that key with a zero byte.
        #if PlantedBugs
            let isDropped = PlantedBug.snapshotWithoutDedup.isOn && keyspace.name == "dedup"
            let first = isDropped ? range.upper : range.lower
        #else
            let first = range.lower
        #endif
        let next = cursor.lastKey.isEmpty ? first : cursor.lastKey + [0]
        let lower = range.lies(in: keyspace.keyspace) ? next : range.upper
        do {
            let chunk = try export.snapshot.rows(
                keyspace.keyspace, from: lower, to: range.upper,
                bytesMax: export.window.chunkBytes)
            let position = export.position
            send(
                .snapshotChunk(
                    SnapshotChunk(
                        shard: cursor.shard, export: export.id, index: position.index,
                        term: position.term, hash: position.hash,
                        configuration: position.configuration.encoded(),
                        keyspace: cursor.keyspace, range: cursor.range,
                        isFinished: chunk.isFinished, rows: chunk.packed,
                        previousKey: cursor.lastKey, offspring: export.offspring)
                ),
                export.node)
            let isLast =
                chunk.isFinished && Int(cursor.range) + 1 == ranges.count
                && cursor.keyspace == keyspaces.last?.keyspace.rawValue
            exports[place].endMs =
                nowMs + (isLast ? StoreLimits.exportGraceMs : StoreLimits.exportIdleMs)
            return chunk.isFinished ? nil : try SnapshotFetcher.ends(of: chunk.packed)?.last
        } catch {
            failed(.tree(error))
            return nil
        }
    }

    func stop() {
        lane.stop()
        exports = []
    }
}
