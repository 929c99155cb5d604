import BlobStore
import Platform
import ShardStore
import Synchronization

/// Reports damaged volumes, writes deleted ones again, and retries what the disk failed to read.
/// All of it belongs to the upkeep lane.
final class VolumeWatch: Sendable {
    /// A failing disk is asked less and less often.
    private static let pauses: ClosedRange<Duration> =
        Duration.seconds(10)...Duration.seconds(3_600)

    private let site: MediaSite
    private let rescuedCount: Atomic<UInt64> = Atomic(0)

    init(_ site: MediaSite) { self.site = site }

    func start() {
        for damage in site.blobs.corruption { site.hooks.notice("\(damage). \(site.remedy)") }
        for path in site.blobs.torn {
            site.hooks.notice(
                "\(path) ended in an incomplete write, which was removed. After a crash that is "
                    + "normal; otherwise the volume was damaged. \(site.remedy)")
        }
        reread(after: Self.pauses.lowerBound)
        rescueHourly()
    }

    private func reread(after pause: Duration) {
        site.store.ticker.submit(after: pause, on: site.upkeep) { [weak self] in
            guard let self else { return }
            reread()
            let longer = min(pause * 2, Self.pauses.upperBound)
            let isWell = rescueDeletedVolumes(onlyOpen: true) && !site.blobs.hasReadErrors
            reread(after: isWell ? Self.pauses.lowerBound : longer)
        }
    }

    private func rescueHourly() {
        site.upkeep.submit(after: .seconds(3_600)) { [weak self] in
            self?.rescueDeletedVolumes()
            self?.rescueHourly()
        }
    }

    /// Takes back what can be read again, and has the rest fetched from other nodes.
    func reread() {
        if site.blobs.reread() {
            site.hooks.notice("files in \(site.blobs.directory) can be read again; check the disk")
            site.compare()
        }
        let unreadable = site.blobs.unreadable
        if unreadable.isEmpty || site.peers.isEmpty { return }
        for hash in unreadable { site.blobs.distrust(hash) }
        site.compare()
    }

    /// Reports damaged headers in the blob's volume, if the start has skipped them.
    func verifyHeaders(around hash: BlobHash) {
        do {
            for damage in try site.blobs.verifyHeaders(around: hash) {
                site.hooks.notice("\(damage). The volume will be written again; check the disk")
            }
        } catch {
            site.note(error, in: "checking a volume")
        }
    }

    /// How many files were in the volumes that were written again since the last call.
    func takeRescuedCount() -> UInt64 { rescuedCount.exchange(0, ordering: .relaxed) }

    /// Returns false if something has failed.
    @discardableResult
    func rescueDeletedVolumes(onlyOpen: Bool = false) -> Bool {
        do {
            let rescues = try site.blobs.rescueDeletedVolumes(onlyOpen: onlyOpen)
            for rescue in rescues {
                if let failure = rescue.failure {
                    // A verification counts its blobs, which are corrupt now.
                    site.hooks.notice(
                        "\(rescue.path) is gone and can't be rewritten: \(failure). \(site.remedy)")
                    site.compare()
                } else {
                    site.hooks.notice("\(rescue.path) was gone; rewrote it from its open file")
                    rescuedCount.add(UInt64(rescue.blobCount), ordering: .relaxed)
                }
            }
            return rescues.allSatisfy { $0.failure == nil }
        } catch {
            site.note(error, in: "looking for deleted volumes")
            return false
        }
    }
}
