import BlobStore
import ChatModel
import Platform
import ShardStore
import Synchronization

/// Frees the space of removed files at the set rate: soon where that is cheap, and everywhere at
/// the start and each ``MediaOptions/purgeMs``, so that erased bytes leave the disk. It also
/// writes the indexes of sealed volumes, which must not outlive them.
// Confined to the upkeep lane.
final class Compactor: @unchecked Sendable {
    private static let pause = Duration.seconds(2)
    private static let pauseAfterError = Duration.seconds(10)
    private static let stepBytes: UInt64 = 4 << 20

    private let site: MediaSite
    private let watch: VolumeWatch
    /// From then on, read errors that the start met count as lasting.
    private let lastingAtMs: Milliseconds
    private var pace: Pace
    private var volumes: ArraySlice<UInt64> = []
    /// When to look next for volumes that can go without moving anything.
    private var lookAtMs: Milliseconds = 0
    private var purgeAtMs: Milliseconds = 0
    private var indexAtMs: Milliseconds = 0

    init(_ site: MediaSite, _ watch: VolumeWatch) {
        self.site = site
        self.watch = watch
        lastingAtMs = site.nowMs + site.options.purgeMs
        pace = Pace(bytesPerSecond: site.options.bytesPerSecond)
    }

    /// Takes one step, and the next when it is time.
    func run() {
        if volumes.isEmpty, let effort { volumes = site.blobs.volumes(worth: effort)[...] }
        // Those do not wait behind a long round.
        if site.nowMs >= lookAtMs, let first = volumes.first {
            lookAtMs = site.nowMs + 2_000
            let empty = site.blobs.volumes(worth: .free)
            if !empty.contains(first) { volumes = (empty + volumes)[...] }
        }
        index()
        let again: @Sendable () -> Void = { [weak self] in self?.run() }
        guard let wait = volumes.first.map(compact) else {
            return site.store.ticker.submit(after: Self.pause, on: site.upkeep, again)
        }
        site.upkeep.submit(after: wait, again)
    }

    /// Has the next step be a purge.
    func purge() {
        purgeAtMs = 0
        site.store.ticker.wake()
    }

    /// Nil when there is nothing to look for.
    private var effort: BlobStore.Effort? {
        let report = site.report.withLock { $0 }
        // Before the comparison, files that were deleted earlier still count as alive.
        if report.isCompared, site.nowMs >= purgeAtMs {
            purgeAtMs = site.nowMs + site.options.purgeMs
            guard report.missingFiles == 0, site.kept.isEmpty else { return .thorough }
            guard site.nowMs >= lastingAtMs else { return .withDamaged }
            watch.reread()
            return .withUnreadable
        }
        if site.blobs.garbageBytes == 0 { return nil }
        return site.hooks.hasRoom(0) ? .cheap : .thorough
    }

    /// An index is optional, so it waits for room.
    private func index() {
        guard site.nowMs >= indexAtMs, site.hooks.hasRoom(0) else { return }
        indexAtMs = site.nowMs + 2_000
        do {
            try site.blobs.indexSealedVolume()
        } catch {
            site.note(error, in: "indexing a volume")
        }
    }

    private func compact(_ volume: UInt64) -> Duration {
        do {
            let step = try site.blobs.compact(volume, bytesMax: Self.stepBytes)
            if step.isGone || step.movedBytes == 0 { volumes.removeFirst() }
            let wait = pace.wait(for: step.movedBytes, nowNs: site.nowNs)
            return volumes.isEmpty ? max(wait, Self.pause) : wait
        } catch {
            volumes.removeFirst()
            if case .corrupt = error { site.compare() }
            site.note(error, in: "compacting files")
            return Self.pauseAfterError
        }
    }
}
