import BlobStore
import ChatModel
import Platform
import Synchronization

/// Reads every blob to find damage before a reader does: once a week, slowly, and when an operator
/// asks.
// Confined to the upkeep lane.
final class Verifier: @unchecked Sendable {
    private static let interval = Duration.seconds(7 * 86_400)
    /// What a file costs at least, for the seek.
    private static let fileBytesMin: UInt64 = 16 << 10

    private let site: MediaSite
    private var pace = Pace(bytesPerSecond: 1)
    /// What is left to read, and how much of the first is read. Nil while none runs.
    private var left: ArraySlice<BlobHash>?
    private var offset: UInt64 = 0

    init(_ site: MediaSite) { self.site = site }

    /// The first round comes after a day, so that a node that restarts every week has some.
    func schedule(bytesPerSecond: UInt64, after wait: Duration = .seconds(86_400)) {
        site.upkeep.submit(after: wait) { [weak self] in
            if self?.left == nil { self?.begin(bytesPerSecond: bytesPerSecond) }
            self?.schedule(bytesPerSecond: bytesPerSecond, after: Self.interval)
        }
    }

    /// Begins with the first blob, also when a round is running.
    func begin(bytesPerSecond: UInt64) {
        let isRunning = left != nil
        (left, offset) = (site.blobs.hashes[...], 0)
        pace = Pace(bytesPerSecond: bytesPerSecond)
        let bytes = site.blobs.bytes
        site.report.withLock { ($0.unverifiedBytes, $0.damagedFiles) = (bytes, 0) }
        rescueDeletedVolumes()
        if !isRunning { step() }
    }

    /// Before the reads, which would push the last handles of such volumes out of the cache.
    private func rescueDeletedVolumes() {
        do {
            for rescue in try site.blobs.rescueDeletedVolumes() {
                if let failure = rescue.failure {
                    // The round counts its blobs, which are corrupt now.
                    site.hooks.notice("\(rescue.path) is gone and can't be rewritten: \(failure)")
                    site.compare()
                } else {
                    site.hooks.notice("\(rescue.path) was gone; rewrote it from its open file")
                    site.report.withLock { $0.damagedFiles += UInt64(rescue.blobCount) }
                }
            }
        } catch {
            site.note(error, in: "looking for deleted volumes")
        }
    }

    private func step() {
        guard let hash = left?.first else {
            left = nil
            return site.report.withLock { report in
                report.unverifiedBytes = 0
                report.verifications += 1
            }
        }
        let size = site.blobs.size(hash) ?? 0
        let range = min(offset, size)..<min(offset + MediaFrame.pieceBytes, size)
        let isSound = read(hash, range)
        offset = range.upperBound
        if !isSound || offset == size { (left, offset) = (left?.dropFirst(), 0) }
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
