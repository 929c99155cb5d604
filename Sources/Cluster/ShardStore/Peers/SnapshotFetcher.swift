import ClusterModel
import LSMTree
import Platform
import RaftCore
import Replication

/// The receiver's side of shard snapshots: one shard at a time, chunk by chunk, into sorted tables
/// that take the place of the shard's rows in one step at the end.
///
/// Memory is a ``ChunkWindow``. The pace is bounded, so that a rebuild does not take the disk from
/// those who chat. A chunk that does not come is asked for again, from wherever this side stands;
/// only when the sender has forgotten the state does the shard begin anew.
// Confined to its lane, but for `want` and `take`.
final class SnapshotFetcher: @unchecked Sendable {
    typealias Install =
        @Sendable (ShardPosition, TreeIngest, Offspring, @escaping @Sendable (Bool) -> Void) -> Void

    private struct Fetch {
        enum Phase {
            /// Between an answer and the next question.
            case paused
            /// An answer is awaited.
            case asked
            /// All rows are here, and belong to the apply lane: nothing ends the fetch but its
            /// answer.
            case installing
        }

        let shard: GroupID
        let node: NodeNumber
        var cursor: SnapshotCursor
        var position: ShardPosition?
        /// Without the newborns that this node has.
        var offspring = Offspring()
        /// Which of the snapshot's ranges are wanted, ascending.
        var ranges: [UInt8] = []
        /// Nil before the first rows, and again once it is given to the apply lane.
        var ingest: TreeIngest?
        var phase = Phase.paused
        var askedMs: Milliseconds = 0
        var tries = 0

        /// Chunks also come during a pause, which holds back only the next question.
        func awaits(_ chunk: SnapshotChunk) -> Bool {
            phase != .installing && chunk.previousKey == cursor.lastKey
        }
    }

    private static let retryMs: Milliseconds = 2_000
    private static let triesMax = 5

    private let tree: Tree
    private let owners: SlotOwners
    /// Ascending.
    private let keyspaces: [UInt8]
    private let clock: any Clock
    private let lane: any Lane
    private let ask: @Sendable (SnapshotCursor, NodeNumber) -> Void
    /// Installs on the apply lane, which owns the ingest from then on; the answer is true when it
    /// was taken or is of no use any more, false when it must be tried again.
    private let install: Install
    private let notice: @Sendable (String) -> Void
    private let failed: @Sendable (StoreFailure) -> Void
    private var current: Fetch?
    /// Shards that wait for their turn, with who offers them.
    private var queue: [(shard: GroupID, node: NodeNumber)] = []
    /// How far the snapshots went that were installed.
    private var installed: [GroupID: LogIndex] = [:]
    /// The last state of each node of which rows were taken.
    private var exports: [NodeNumber: UInt64] = [:]
    private var paceMs: Milliseconds = 0
    private var isTimed = false

    init(
        tree: Tree, owners: SlotOwners, keyspaces: [KeyspaceOptions], clock: any Clock,
        lane: any Lane,
        ask: @escaping @Sendable (SnapshotCursor, NodeNumber) -> Void,
        install: @escaping Install, notice: @escaping @Sendable (String) -> Void,
        failed: @escaping @Sendable (StoreFailure) -> Void
    ) {
        self.tree = tree
        self.owners = owners
        self.keyspaces = keyspaces.map(\.keyspace.rawValue).sorted()
        self.clock = clock
        self.lane = lane
        self.ask = ask
        self.install = install
        self.notice = notice
        self.failed = failed
    }

    /// A leader offers a shard's state that holds at least entry `index`; from any thread. Offers
    /// are repeated: all but the first change nothing, unless they come from another node.
    func want(_ shard: GroupID, from node: NodeNumber, upTo index: LogIndex) {
        lane.submit { [self] in
            // An offer made before the leader heard that the last one was taken.
            if owners.vacant.contains(shard), !tree.isCutting { installed[shard] = nil }
            if installed[shard, default: 0] >= index || current?.shard == shard { return }
            queue.removeAll { $0.shard == shard }
            queue.append((shard, node))
            next()
        }
    }

    /// Takes a chunk, or that there is none; from any thread.
    func take(_ frame: PeerFrame, from node: NodeNumber) {
        lane.submit { [self] in
            switch frame {
            case .snapshotChunk(let chunk): take(chunk, from: node)
            case .snapshotRefused(let shard, let export):
                guard let fetch = current, fetch.phase == .asked, fetch.shard == shard,
                    fetch.node == node, fetch.cursor.export == export
                else { return }
                giveUp("node \(node) has no state of shard \(shard) to give")
            default: break
            }
        }
    }

    /// Ends the fetch under way, but for rows that the apply lane has: a lane that stops later may
    /// still install them, and they go with whoever holds them last.
    func stop() {
        lane.stop()
        current?.ingest?.abandon()
        current = nil
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    private func next() {
        guard current == nil, !queue.isEmpty else { return }
        let (shard, node) = queue.removeFirst()
        current = Fetch(
            shard: shard, node: node,
            cursor: SnapshotCursor(
                shard: shard, export: 0, keyspace: keyspaces[0], range: 0, lastKey: []))
        notice("fetching shard \(shard) from node \(node)")
        askForMore()
    }

    private func askForMore() {
        guard var fetch = current else { return }
        fetch.askedMs = nowMs
        fetch.phase = .asked
        current = fetch
        ask(fetch.cursor, fetch.node)
        watch()
    }

    /// Looks again in a while whether the answer came.
    private func watch() {
        if isTimed { return }
        isTimed = true
        lane.submit(after: .milliseconds(Int64(Self.retryMs))) { [self] in
            isTimed = false
            guard let fetch = current else { return }
            guard fetch.phase == .asked, nowMs >= fetch.askedMs + Self.retryMs else {
                return watch()
            }
            guard fetch.tries < Self.triesMax else {
                return giveUp("node \(fetch.node) does not send shard \(fetch.shard)")
            }
            current?.tries += 1
            askForMore()
        }
    }

    private func giveUp(_ reason: String) {
        notice("\(reason); it is offered again")
        current?.ingest?.abandon()
        current = nil
        next()
    }

    private func take(_ chunk: SnapshotChunk, from node: NodeNumber) {
        guard var fetch = current, fetch.awaits(chunk), fetch.shard == chunk.shard,
            fetch.node == node, fetch.cursor.keyspace == chunk.keyspace,
            fetch.cursor.range == chunk.range, answers(chunk, fetch.cursor, from: node)
        else { return }
        guard let configuration = Configuration.decode(chunk.configuration) else {
            return giveUp("node \(node) sent a state of shard \(chunk.shard) that cannot be read")
        }
        let position = ShardPosition(
            shard: chunk.shard, replica: 1, index: chunk.index, term: chunk.term,
            hash: chunk.hash, configuration: configuration)
        if let known = fetch.position, known != position { return }
        do {
            let ends = try Self.ends(of: chunk.rows)
            // A question that was repeated may be answered twice.
            if let first = ends?.first, !fetch.cursor.lastKey.isEmpty,
                !fetch.cursor.lastKey.lexicographicallyPrecedes(first)
            {
                return
            }
            fetch.phase = .paused
            fetch.tries = 0
            fetch.position = position
            fetch.cursor.export = chunk.export
            exports[node] = chunk.export
            let ingest = try fetch.ingest ?? beginIngest(of: chunk, &fetch)
            fetch.ingest = ingest
            try ingest.add(Keyspace(rawValue: chunk.keyspace), packed: chunk.rows)
            if let last = ends?.last { fetch.cursor.lastKey = last }
            current = fetch
            if chunk.isFinished, !advance(ranges: fetch.ranges) { return try finish() }
        } catch {
            return take(error, of: fetch)
        }
        pace(chunk.rows.count)
    }

    private func beginIngest(of chunk: SnapshotChunk, _ fetch: inout Fetch) throws -> TreeIngest {
        let others = owners.map.dataShards.filter { $0 != chunk.shard }
        let wanted = zip(0...UInt8.max, chunk.offspring.ranges(of: chunk.shard, owners)).filter {
            !others.contains($1.shard)
        }
        fetch.ranges = wanted.map(\.0)
        fetch.offspring = chunk.offspring
        fetch.offspring.newborns.removeAll { others.contains($0.shard) }
        return try tree.beginIngest(ranges: wanted.map(\.1.keys))
    }

    /// True when a chunk is of the state that is being fetched. The first may be of any but the one
    /// before: a late answer out of the middle of that is no beginning.
    private func answers(
        _ chunk: SnapshotChunk, _ cursor: SnapshotCursor, from node: NodeNumber
    ) -> Bool {
        if cursor.export != 0 { return cursor.export == chunk.export }
        return exports[node] != chunk.export
    }

    /// The first and the last key of packed rows.
    static func ends(of rows: [UInt8]) throws -> (first: [UInt8], last: [UInt8])? {
        try rows.withUnsafeBytes { raw -> (first: [UInt8], last: [UInt8])? in
            var reader = PackedRowReader(raw)
            guard let first = try reader.next() else { return nil }
            var last = first
            while let row = try reader.next() { last = row }
            return ([UInt8](first.key), [UInt8](last.key))
        }
    }

    private func take(_ error: any Error, of fetch: Fetch) {
        var cause = error as? TreeError
        if case .tree(let inner) = error as? IngestError { cause = inner }
        // Nothing is lost by a shortage: the state is offered again, and taken when it is over.
        if let cause, cause.isFull {
            giveUp("the disk is full: shard \(fetch.shard) cannot be taken")
        } else if let cause, cause.shortage == .openFiles {
            giveUp("too many open files: shard \(fetch.shard) cannot be taken")
        } else if let cause {
            failed(.tree(cause))
        } else {
            giveUp(
                "node \(fetch.node) sent rows of shard \(fetch.shard) that make no sense: \(error)")
        }
    }

    /// Moves on to the next range or keyspace; false behind the last.
    private func advance(ranges: [UInt8]) -> Bool {
        guard var cursor = current?.cursor else { return false }
        cursor.lastKey = []
        if let next = ranges.first(where: { $0 > cursor.range }) {
            cursor.range = next
        } else {
            guard let following = keyspaces.first(where: { $0 > cursor.keyspace }) else {
                return false
            }
            cursor.keyspace = following
            cursor.range = 0
        }
        current?.cursor = cursor
        return true
    }

    private func pace(_ bytes: Int) {
        let now = nowMs
        paceMs = max(paceMs, now) + UInt64(bytes) * 1_000 / StoreLimits.snapshotBytesPerSecond
        if paceMs <= now + 20 { return askForMore() }
        lane.submit(after: .milliseconds(Int64(paceMs - now))) { [self, dueMs = paceMs] in
            if current?.phase == .paused, paceMs == dueMs { askForMore() }
        }
    }

    private func finish() throws {
        guard let fetch = current, let ingest = fetch.ingest, let position = fetch.position else {
            return
        }
        try ingest.seal()
        current?.phase = .installing
        current?.ingest = nil
        tryInstall(position, ingest)
    }

    private func tryInstall(_ position: ShardPosition, _ ingest: TreeIngest) {
        let offspring = current?.offspring ?? Offspring()
        install(position, ingest, offspring) { [self] isOver in
            lane.submit { [self] in
                guard isOver else {
                    // The tree has as many frozen memtables as it may: soon it has not.
                    lane.submit(after: .milliseconds(100)) { [self] in
                        tryInstall(position, ingest)
                    }
                    return
                }
                notice("shard \(position.shard) is here, up to entry \(position.index)")
                // A snapshot with a child is dropped if the log has brought that child meanwhile.
                if offspring.newborns.isEmpty { installed[position.shard] = position.index }
                current = nil
                next()
            }
        }
    }
}
