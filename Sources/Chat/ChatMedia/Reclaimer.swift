import ChatEngine
import ChatModel
import LSMTree
import Platform
import ShardStore

/// Takes files that nothing shows through their ``BlobFate``. The leader of the meta shard does it,
/// and keeps nothing but the rows: another node can go on at any step. While a shard is down,
/// nothing happens, since that shard may show any file.
// Confined to the upkeep lane.
final class Reclaimer: @unchecked Sendable {
    private typealias Verdict = (blob: BlobID, fate: BlobFate)

    /// Commands that are proposed side by side.
    private static let batchMax = 256
    /// A pass that finds so many steps ends there, and the next one follows after the least pause.
    private static let verdictsMax: Int = 65_536
    /// Passes take at most one part in so many of the time.
    private static let pauseFactor: Milliseconds = 100
    private static let pauseMsMax: Milliseconds = 600_000
    /// What rows of other nodes count as. A wait for them is no work.
    private static let bytesPerMs = 50_000

    private let site: MediaSite
    /// How long the last pass over the rows took.
    private var passMs: Milliseconds = 0
    private var passCount: Int = 0
    /// After a failed pass, the next waits until then, or until no table is in quarantine.
    private var retryAtMs: Milliseconds = 0

    init(_ site: MediaSite) { self.site = site }

    /// Makes a pass after a pause, and so on.
    func rest() {
        let pauseMs = max(site.options.reclaimPauseMs, passMs * Self.pauseFactor)
        let pause = Duration.milliseconds(min(pauseMs, Self.pauseMsMax))
        site.store.ticker.submit(after: pause, on: site.upkeep) { [weak self] in self?.begin() }
    }

    private func begin() {
        guard site.store.leadership.leads(ShardMap.meta) else {
            return rest()
        }
        // The review takes a file that is condemned for one that was so before the repair.
        if site.kept.awaitsReview { return rest() }
        if site.nowMs < retryAtMs, site.store.tree.hasCorruption { return rest() }
        behindBarrier { [self] queries in
            let startMs = site.nowMs
            passCount += 1
            let verdicts = try queries.blobs.verdicts(
                unsentMs: site.options.unsentMs, limit: Self.verdictsMax, round: passCount)
            let fetchedMs = Milliseconds((queries.view.remote?.byteCount ?? 0) / Self.bytesPerMs)
            passMs = verdicts.count < Self.verdictsMax ? site.nowMs - startMs + fetchedMs : 0
            guard verdicts.contains(where: { $0.fate.state == .due([]) }) else {
                return propose(verdicts[...])
            }
            behindBarrier { [self] in try propose(dated(verdicts, $0)[...]) }
        }
    }

    /// A send whose look-up found a file was begun before the file was condemned, so its hold ends
    /// before the times that are read now, plus the grace. Every shard must get there, since each
    /// has an inner time of its own.
    private func dated(_ verdicts: [Verdict], _ queries: ChatQueries<ClusterRows>) throws
        -> [Verdict]
    {
        let due = BlobFate.State.due(
            try queries.blobs.innerTimes().map { $0 + site.options.graceMs })
        return verdicts.map { blob, fate in
            (blob, fate.state == .due([]) ? BlobFate(step: fate.step, due) : fate)
        }
    }

    private func behindBarrier(_ job: @escaping @Sendable (ChatQueries<ClusterRows>) throws -> Void)
    {
        let next: @Sendable (Bool) -> Void = { [self] isFresh in
            guard isFresh else { return rest() }
            site.query("looking for files that nothing shows", job) { [self] in
                if site.store.tree.hasCorruption { retryAtMs = site.nowMs + Self.pauseMsMax }
                rest()
            }
        }
        // A single node is always up to date once it has replayed its log.
        guard site.store.cluster.isAlone, passCount > 0 else { return site.confirm(next) }
        site.upkeep.submit { next(true) }
    }

    /// What is refused or lost is found again by the next pass.
    private func propose(_ verdicts: ArraySlice<Verdict>) {
        let batch = verdicts.prefix(Self.batchMax)
        if batch.isEmpty { return rest() }
        let tally = Tally(batch.count) { [self] isAnswered in
            site.upkeep.submit { [self] in
                propose(isAnswered ? verdicts.dropFirst(batch.count) : [])
            }
        }
        for (blob, fate) in batch {
            site.hooks.propose(.blob(.setFate(blob, fate))) {
                tally.count(if: (try? $0.get()) != nil)
            }
        }
    }
}
