import BlobStore
import Bytes
import ChatEngine
import ChatModel
import LSMTree
import Platform
import Replication
import ShardStore
import Synchronization

/// Drops the copies of files that this node no longer has to keep.
///
/// That a move has ended proves nothing about one file: its upload may have reached the old voters
/// and been registered later. So a copy goes only once every node of its replica set has confirmed
/// that very file, under the same map that this node goes by. Two nodes with different maps could
/// otherwise each rely on the other.
// Confined to the upkeep lane, so a confirmation and a drop never overlap.
final class Surplus: @unchecked Sendable {
    /// A blob in the store, with its records. Only earlier releases gave one several.
    typealias Item = (name: BlobHash, blobs: [BlobID])

    private struct Round {
        let number: UInt64
        let map: ClusterMap
        var items: [Item] = []
        /// Who has yet to confirm each file.
        var awaited: [BlobID: [NodeNumber]] = [:]
        var openFrames = 0
    }

    private static let patience = Duration.seconds(2)
    private static let pausesMs: ClosedRange<Milliseconds> = 1_000...30_000

    /// What waits to be dropped. Any thread may read it.
    let bytes = Atomic<UInt64>(0)
    private let site: MediaSite
    private let compactor: Compactor
    private var queue: ArraySlice<Item> = []
    /// Not confirmed; they are queued again after a pause.
    private var resting: [Item] = []
    private var isPausing = false
    private var pauseMs = pausesMs.lowerBound
    private var round: Round?
    /// Starts at random: an answer to an earlier process may still come.
    private var nextNumber: UInt64
    private var droppedBytes: UInt64 = 0

    init(_ site: MediaSite, _ compactor: Compactor, firstNumber: UInt64) {
        self.site = site
        self.compactor = compactor
        nextNumber = firstNumber
    }

    /// Takes all that a comparison has found, in the place of what was known.
    func replace(by items: [Item]) {
        (queue, resting, round, pauseMs) = ([], [], nil, Self.pausesMs.lowerBound)
        bytes.store(0, ordering: .relaxed)
        add(items)
    }

    func add(_ items: [Item]) {
        queue += items
        bytes.add(size(of: items), ordering: .relaxed)
        advance()
    }

    /// Tells another node which of these files it can rely on this one for.
    func confirm(_ records: [BlobRecord], number: UInt64, epoch: UInt64, to node: NodeNumber) {
        let map = site.cluster.map
        let kept = records.filter { record in
            guard site.blobs.name(of: record) != nil else { return false }
            #if PlantedBugs
                if PlantedBug.confirmOldEpoch.isOn { return true }
            #endif
            return map.epoch == epoch && map.isHolder(site.cluster.node, of: record.blob.slot)
        }
        site.send(.confirmation(number: number, epoch: epoch, kept.map(\.blob)), to: node)
    }

    func take(confirmed blobs: [BlobID], number: UInt64, epoch: UInt64, from node: NodeNumber) {
        guard round?.number == number, round?.map.epoch == epoch else { return }
        for blob in blobs { round?.awaited[blob]?.removeAll { $0 == node } }
        round?.openFrames -= 1
        if round?.openFrames == 0 { end(number) }
    }

    private func advance() {
        guard round == nil else { return }
        if queue.isEmpty { return rest() }
        var (items, count) = ([Item](), 0)
        while count < MediaFrame.filesMax, let item = queue.popFirst() {
            items.append(item)
            count += item.blobs.count
        }
        nextNumber &+= 1
        round = Round(number: nextNumber, map: site.cluster.map)
        site.query("looking up surplus copies") { [self, items, nextNumber] queries in
            try queries.prefetch(items.flatMap(\.blobs), queries.blobs.blob)
            if let round, round.number == nextNumber { inquire(about: items, in: round, queries) }
        } failed: { [self, items, nextNumber] in
            if round?.number == nextNumber { resting += items }
            end(nextNumber)
        }
    }

    private func inquire(about items: [Item], in begun: Round, _ queries: ChatQueries<ClusterRows>)
    {
        var next = begun
        var questions: [NodeNumber: [BlobRecord]] = [:]
        for item in items {
            // The next comparison finds whatever is passed over here.
            guard
                !item.blobs.contains(where: { next.map.isHolder(site.cluster.node, of: $0.slot) }),
                let records = try? item.blobs.compactMap(queries.blobs.blob), !records.isEmpty
            else { continue }
            next.items.append((item.name, records.map(\.blob)))
            for record in records {
                let nodes = next.map.replicaSet(at: record.blob.slot)?.nodes
                next.awaited[record.blob] = nodes
                for node in nodes ?? [] { questions[node, default: []].append(record) }
            }
        }
        for (node, records) in questions.sorted(by: { $0.key < $1.key }) {
            for first in stride(from: 0, to: records.count, by: MediaFrame.filesMax) {
                let part = Array(records[first...].prefix(MediaFrame.filesMax))
                if site.send(.inquiry(number: next.number, epoch: next.map.epoch, part), to: node) {
                    next.openFrames += 1
                }
            }
        }
        round = next
        site.upkeep.submit(after: Self.patience) { [weak self, nextNumber] in self?.end(nextNumber)
        }
    }

    private func end(_ number: UInt64) {
        guard round?.number == number, let ended = round.take() else { return }
        for item in ended.items {
            guard isConfirmed(item, in: ended) else {
                resting.append(item)
                continue
            }
            let size = size(of: [item])
            site.blobs.remove(item.name)
            droppedBytes += size
            bytes.subtract(min(size, bytes.load(ordering: .relaxed)), ordering: .relaxed)
            pauseMs = Self.pausesMs.lowerBound
        }
        advance()
    }

    private func isConfirmed(_ item: Item, in round: Round) -> Bool {
        guard site.cluster.epoch == round.map.epoch else { return false }
        #if PlantedBugs
            if PlantedBug.dropBeforeConfirmed.isOn { return true }
        #endif
        return item.blobs.allSatisfy { round.awaited[$0] == [] }
    }

    private func rest() {
        queue = []
        if resting.isEmpty { bytes.store(0, ordering: .relaxed) }
        // The planner counts on the room, and cheap compactions leave a quarter of each volume.
        if droppedBytes > site.blobs.bytes / 10 {
            droppedBytes = 0
            compactor.purge()
        }
        guard !resting.isEmpty, !isPausing else { return }
        isPausing = true
        site.upkeep.submit(after: .milliseconds(pauseMs)) { [weak self] in
            guard let self else { return }
            queue += exchange(&resting, with: [])
            isPausing = false
            advance()
        }
        pauseMs = min(2 * pauseMs, Self.pausesMs.upperBound)
    }

    private func size(of items: [Item]) -> UInt64 {
        items.reduce(0) { $0 + (site.blobs.size($1.name) ?? 0) }
    }
}
