import LSMTree
import Platform
import RecordLog
import Replication
import Synchronization

/// Looks after the files of a running store, which others may delete or empty, and which the disk
/// may fail to read for a while.
final class FileWatch: Sendable {
    private static let interval: Duration = .seconds(5)
    /// A disk may take seconds over a bad sector, so it is asked only once in this many looks.
    private static let looksPerRetry: Int = 12

    private let files: StoreFiles
    private let meters: StoreMeters
    private let notice: @Sendable (String) -> Void
    private let flush: @Sendable () -> Void
    /// What has been said since the last retry.
    private let warnings: Mutex<Set<String>> = Mutex([])

    /// - Parameter flush: puts all applied entries into tables, so that the log can let them go.
    init(
        _ files: StoreFiles, _ meters: StoreMeters, notice: @escaping @Sendable (String) -> Void,
        flush: @escaping @Sendable () -> Void
    ) {
        self.files = files
        self.meters = meters
        self.notice = notice
        self.flush = flush
    }

    /// Looks every few seconds, until the ticker stops.
    func repeatLooks(by ticker: Ticker, on lane: any Lane, count: Int = 1) {
        ticker.submit(after: Self.interval, on: lane) { [weak self] in
            guard let self else { return }
            look()
            if count % Self.looksPerRetry == 0 {
                warnings.withLock { $0 = [] }
                TreeRescue(files.tree, notice: notice).retryUnreadableTables()
            }
            repeatLooks(by: ticker, on: lane, count: count + 1)
        }
    }

    /// Returns at once. Log and tree do the work on their own lanes, before they close.
    func look() {
        files.replicator.rescueFiles { [self] rescue in
            meters.isDirectoryGone.store(rescue.isDirectoryGone, ordering: .relaxed)
            if rescue.isDirectoryGone {
                return warn(
                    "the data directory was moved or deleted while in use: put it back, or "
                        + "back up at once")
            }
            for file in rescue.files { warn(file.description) }
            TreeRescue(files.tree, notice: warn).rewriteDeletedFiles()
            guard let path = rescue.emptied.first else { return }
            warn(
                "\(path) was emptied while in use, so its entries go into tables now. Keep "
                    + "logrotate out of the data directory")
            flush()
        }
    }

    private func warn(_ text: String) {
        if warnings.withLock({ $0.insert(text).inserted }) { notice(text) }
    }
}
