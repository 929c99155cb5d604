import BlobStore
import ChatModel
import Platform
import Synchronization

/// Reads every blob to find damage before a reader does: once a week, slowly, and when an operator
/// asks. A restart neither ends a round nor puts the next one off.
// Confined to the upkeep lane.
final class Verifier: @unchecked Sendable {
    private static let intervalMs: Milliseconds = 7 * 86_400_000
    /// A node that has just started has more urgent reads.
    private static let startDelayMs: Milliseconds = 600_000
    private static let saveIntervalMs: Milliseconds = 60_000
    /// What a file costs at least, for the seek.
    private static let fileBytesMin: UInt64 = 16 << 10
    /// A round lists so many blobs at a time.
    private static let listedMax: Int = 16_384

    private let site: MediaSite
    private let volumes: VolumeWatch
    private var pace = Pace(bytesPerSecond: 1)
    /// The next blobs to read, and how much of the first is read. Nil while none runs.
    private var left: ArraySlice<BlobHash>?
    private var offset: UInt64 = 0
    /// When the last round ended, by the wall clock.
    private var finishedMs: Milliseconds = 0
    private var saveAtMs: Milliseconds = 0

    init(_ site: MediaSite, _ volumes: VolumeWatch) { (self.site, self.volumes) = (site, volumes) }

    /// Goes on with an interrupted round, and begins the next a week after the last has ended.
    func schedule(bytesPerSecond: UInt64, afterMs: Milliseconds = startDelayMs) {
        site.upkeep.submit(after: .milliseconds(afterMs)) { [weak self] in
            guard let self else { return }
            let (saved, nowMs) = (VerificationProgress(of: site.blobs), site.wallMs)
            // A time in the future came from a wrong clock.
            finishedMs = [finishedMs, saved.finishedMs].filter { $0 <= nowMs }.max() ?? 0
            let isDue = saved.next != nil || nowMs - finishedMs >= Self.intervalMs
            if isDue, left == nil { begin(bytesPerSecond: bytesPerSecond, from: saved) }
            schedule(
                bytesPerSecond: bytesPerSecond,
                afterMs: Self.intervalMs - (isDue ? 0 : nowMs - finishedMs))
        }
    }

    /// Begins a round, by default with the first blob, also when one is running.
    func begin(bytesPerSecond: UInt64, from saved: VerificationProgress = VerificationProgress()) {
        // Reads would push the last handles of deleted volumes out of the cache.
        volumes.rescueDeletedVolumes()
        site.report.withLock { $0.damagedFiles = volumes.takeRescuedCount() }
        volumes.reread()
        let isRunning = left != nil
        func isLeft(_ hash: BlobHash) -> Bool { hash >= saved.next ?? hash }
        let hashes = site.blobs.hashes(limit: Self.listedMax, where: isLeft)
        (left, offset) = (hashes[...], hashes.first == saved.next ? saved.offset : 0)
        pace = Pace(bytesPerSecond: bytesPerSecond)
        saveAtMs = site.nowMs + Self.saveIntervalMs
        var bytes: UInt64 = 0
        site.blobs.visitHashes { if isLeft($0) { bytes += site.blobs.size($0) ?? 0 } }
        site.report.withLock { [bytes] in $0.unverifiedBytes = bytes - min(bytes, offset) }
        if !isRunning { step() }
    }

    /// Saves the place of a running round. Called once the lane has stopped.
    func stop() { if left?.isEmpty == false { save() } }

    private func save() {
        saveAtMs = site.nowMs + Self.saveIntervalMs
        var progress = VerificationProgress()
        (progress.finishedMs, progress.next, progress.offset) = (finishedMs, left?.first, offset)
        // A failure costs only that some blobs are read again after a restart.
        try? progress.save(in: site.blobs)
    }

    private func step() {
        guard let hash = left?.first else {
            (left, finishedMs) = (nil, site.wallMs)
            save()
            return site.report.withLock { report in
                report.unverifiedBytes = 0
                report.verifications += 1
            }
        }
        if site.nowMs >= saveAtMs { save() }
        let size = site.blobs.size(hash) ?? 0
        let range = min(offset, size)..<min(offset + MediaFrame.pieceBytes, size)
        let isSound = read(hash, range)
        offset = range.upperBound
        if !isSound || offset == size { (left, offset) = (left?.dropFirst(), 0) }
        if left?.isEmpty == true {
            left = site.blobs.hashes(limit: Self.listedMax) { $0 > hash }[...]
        }
        site.report.withLock { report in
            report.unverifiedBytes -= min(report.unverifiedBytes, UInt64(range.count))
            if !isSound { report.damagedFiles += 1 }
        }
        let cost = max(UInt64(range.count), Self.fileBytesMin)
        site.upkeep.submit(after: pace.wait(for: cost, nowNs: site.nowNs)) { [weak self] in
            self?.step()
        }
    }

    /// False when the blob is damaged, or known to be.
    private func read(_ hash: BlobHash, _ range: Range<UInt64>) -> Bool {
        volumes.verifyHeaders(around: hash)
        do {
            _ = try site.blobs.bytes(hash, range)
            return site.blobs.contains(hash)
        } catch .missing {
            return true
        } catch {
            site.distrust(hash, after: error)
            return error.diskError?.isWaitedOut == true
        }
    }
}
