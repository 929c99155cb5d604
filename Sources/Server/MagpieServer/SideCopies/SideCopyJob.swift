import Backup
import ChatModel
import Logging
import NodeCore
import Platform
import Synchronization

/// Ends the side copies whose time has come.
///
/// It counts time as shards count their inner time: a clock that leaps ahead adds at most 20
/// minutes, one that is set back takes nothing away, and a node that is off does not age.
struct SideCopyJob: Sendable {
    private typealias Reading = (wallMs: Milliseconds, monotonicMs: Milliseconds)

    private static let longestStepMs: Milliseconds = 20 * 60_000

    private let copies: SideCopies
    private let meters: NodeMeters
    private let clock: any Clock
    private let lane: any Lane
    private let ticker: Ticker
    private let logger: Logger
    private var seen: Reading
    /// The time since the folders were last made older.
    private var passedMs: Milliseconds = 0
    private var wasWhole: Bool?
    /// The newest nightly backup when the former places were last pruned.
    private var prunedFor: BackupName?

    init(
        _ copies: SideCopies, meters: NodeMeters, _ seams: NodeSeams, _ ticker: Ticker,
        _ logger: Logger
    ) {
        (self.copies, self.meters, self.ticker, self.logger) = (copies, meters, ticker, logger)
        (clock, lane) = (seams.clock, seams.scheduler.lane("side-copies"))
        seen = Self.read(seams.clock)
    }

    /// Reads the clock every few seconds, and goes to the disk once a minute.
    func start() {
        ticker.submit(after: .seconds(5), on: lane) { [self] in
            if meters.isStopping.load(ordering: .relaxed) { return }
            var next = self
            next.endFolders()
            next.pruneFormerPlaces()
            next.start()
        }
    }

    private mutating func endFolders() {
        let (now, isWhole) = (Self.read(clock), copies.isWhole)
        let stepMs = min(now.wallMs - min(seen.wallMs, now.wallMs), Self.longestStepMs)
        passedMs += max(stepMs, now.monotonicMs - seen.monotonicMs)
        seen = now
        guard passedMs >= 60_000 || isWhole != wasWhole else { return }
        let timed = SideCopy.Kind.allCases.filter { $0.lifeMs != nil }
        for copy in timed.flatMap(copies.find) {
            do {
                guard try copies.age(copy, byMs: passedMs) else { continue }
                logger.notice("the side copy \(copy.name) was deleted")
            } catch {
                logger.warning("the side copy \(copy.name) could not be aged or deleted: \(error)")
            }
        }
        (passedMs, wasWhole) = (0, isWhole)
    }

    private mutating func pruneFormerPlaces() {
        guard let record = copies.places.nightlyRecord, let newest = record.span?.upperBound,
            newest != prunedFor, !record.isLacking
        else { return }
        prunedFor = newest
        copies.places.look()
        for copy in copies.prunable {
            do {
                for name in try copies.prune(copy) {
                    logger.notice("deleted the old backup \(name) in \(copy.name)")
                }
            } catch {
                logger.warning("the old backups in \(copy.name) stay: \(error)")
            }
        }
    }

    private static func read(_ clock: any Clock) -> Reading {
        (clock.wallMilliseconds(), clock.monotonicNanoseconds() / 1_000_000)
    }
}
