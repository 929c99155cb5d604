import Backup
import Bytes
import ChatModel
import Foundation
import Logging
import NodeCore
import NodeFeatures
import Platform
import ShardStore
import Synchronization

/// Backs the node up once a day. Each node of a cluster does so in its turn, unless it finds the
/// day's backup in its place already: so nodes that share a place make one together. Where
/// files are spread, only one of the nodes that would use their own data directory backs up.
final class NightlyBackup: Sendable {
    /// What operators are to know.
    struct Status {
        /// Why the last try failed.
        var failure: String?
        /// The last backup lacks rows or files.
        var isLacking = false
        /// The backups lie on the disk of the data.
        var isOnDataDisk = false
        /// A backup that an operator asked for waits or runs.
        var isWanted = false
        /// The node that backs up in this one's stead.
        var keeper: UInt16?
    }

    private static let turnMs: Milliseconds = 20 * 60_000
    /// A backup that was missed while the node was off is made so long after its start.
    private static let settlingMs: Milliseconds = 15 * 60_000
    private static let retryMs: Milliseconds = 3_600_000

    /// The places that hold backups, also while nightly ones are off.
    let places: PlaceWatch

    private let source: BackupSource
    private let meters: NodeMeters
    private let directory: String
    /// How much later than the first node of its cluster this node takes its turn.
    private let delayMs: Milliseconds
    private let settings: BackupSettings
    /// Nil when nightly backups are off.
    private let place: BackupPlace?
    private let clock: any Clock
    private let lane: any Lane
    private let ticker: Ticker
    private let logger: Logger
    /// A failure counts until the place has a newer backup, whoever makes it.
    private let failure = Mutex<(sentence: String, newest: BackupName?)?>(nil)
    private let isWanted = Atomic(false)
    private let keptCount: @Sendable () -> Int
    private let keeper: @Sendable () -> (node: UInt16, isDone: Bool)?

    init(
        _ source: BackupSource, of node: NodeConfiguration, meters: NodeMeters,
        _ settings: BackupSettings, _ seams: NodeSeams, _ ticker: Ticker, _ logger: Logger,
        keeper: @escaping @Sendable () -> (node: UInt16, isDone: Bool)?,
        others: @escaping @Sendable () -> [NodeSettings] = { [] }
    ) {
        // A node with a smaller number would delete what another node is set to keep.
        keptCount = {
            others().compactMap { node in settings.sharedKey.flatMap { node.values[$0]?.first } }
                .compactMap { Int($0) }.reduce(settings.kept, max)
        }
        let place = settings.place(for: node.directory)
        let isAtHome = place?.liesIn(node.directory) == true
        meters.backupDuty.withLock { $0 = isAtHome ? .pending : .declined }
        self.keeper = { isAtHome ? keeper() : nil }
        (self.source, self.meters, directory) = (source, meters, node.directory)
        let turn = node.cluster.flatMap { $0.nodes.map(\.number).firstIndex(of: $0.node) }
        delayMs = Milliseconds(turn ?? 0) * Self.turnMs
        (self.settings, self.place, self.ticker) = (settings, place, ticker)
        (clock, lane, self.logger) = (seams.clock, seams.scheduler.lane("backup"), logger)
        places = PlaceWatch(
            source.places, nightly: place, directory: directory, kept: settings.kept, seams)
        var terms = BackupTerms()
        (terms.kept, terms.reserveBytes) = (settings.kept, node.backupReserveBytes)
        source.terms = terms
        lane.submit { [self] in
            let day = beginningOfDay()
            source.terms.nightlyPlace = place?.fullAddress ?? ""
            places.look()
            guard let place else { return }
            if let mistake = place.mistake { fail("No nightly backup can be made: \(mistake).") }
            wait(
                for: place, done: nil, tried: day,
                retryAtMs: monotonicMs + Self.settlingMs)
        }
    }

    /// Nil when nightly backups are off.
    var status: Status? {
        guard place != nil else { return nil }
        let (record, failure) = (places.nightlyRecord, failure.withLock { $0 })
        return Status(
            failure: failure?.newest == record?.span?.upperBound ? failure?.sentence : nil,
            isLacking: record?.isLacking == true && keeper() == nil,
            isOnDataDisk: places.isOnDataDisk,
            isWanted: isWanted.load(ordering: .acquiring), keeper: keeper()?.node)
    }

    /// Begins a backup, unless one that was asked for is under way. False when there is no place.
    func backUpNow() -> Bool {
        guard let place else { return false }
        if isWanted.exchange(true, ordering: .acquiringAndReleasing) { return true }
        let nowMs = clock.wallMilliseconds()
        lane.submit { [self] in
            _ = backUp(to: place, since: nowMs)
            isWanted.store(false, ordering: .releasing)
        }
        return true
    }

    private var monotonicMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    /// When the hour last came for this node, less its turn.
    private func beginningOfDay() -> Milliseconds {
        let now = Date(
            timeIntervalSince1970: (Double(clock.wallMilliseconds()) - Double(delayMs)) / 1_000)
        let start = Calendar.current.nextDate(
            after: now, matching: DateComponents(hour: settings.hour), matchingPolicy: .nextTime,
            direction: .backward)
        return Milliseconds(max(0, start?.timeIntervalSince1970 ?? 0)) * 1_000
    }

    /// Looks at the clock every few seconds, since it may be set. Days are named by their start.
    private func wait(
        for place: BackupPlace, done: Milliseconds?, tried: Milliseconds, retryAtMs: Milliseconds
    ) {
        ticker.submit(after: .seconds(5), on: lane) { [self] in
            let day = beginningOfDay()
            guard day != done, day != tried || monotonicMs >= retryAtMs, meters.isReady else {
                return wait(for: place, done: done, tried: tried, retryAtMs: retryAtMs)
            }
            wait(
                for: place, done: takeTurn(at: place, on: day) ? day : nil, tried: day,
                retryAtMs: monotonicMs + Self.retryMs)
        }
    }

    /// Returns true once the day has its backup, here or on the node that keeps them.
    private func takeTurn(at place: BackupPlace, on day: Milliseconds) -> Bool {
        let other = keeper()
        places.isLeftToOtherNode.store(other != nil, ordering: .relaxed)
        if let other {
            logger.notice("the nightly backup is left to node \(other.node)")
            failure.withLock { $0 = nil }
            note(.pending)
            return other.isDone
        }
        if failure.withLock({ $0 == nil }) { note(.pending) }
        let isDone = backUp(to: place, since: day)
        note(isDone ? .done : .declined)
        return isDone
    }

    private func note(_ duty: BackupDuty) {
        if place?.liesIn(directory) == true { meters.backupDuty.withLock { $0 = duty } }
    }

    private func backUp(to place: BackupPlace, since dayMs: Milliseconds) -> Bool {
        do {
            places.look()
            try requireEarlierBackups(in: place)
            let repository = try place.open(isWriting: true, beside: directory, terms: source.terms)
            defer { repository.close() }
            if try !adoptsBackup(in: repository, place, since: dayMs) {
                var job = BackupJob(
                    to: place, terms: source.terms, keeping: .days(keptCount()),
                    megabytesPerSecond: settings.rateMegabytes, ask: ask)
                job.isTakingOver = place.liesIn(directory)
                log(try job.run(in: repository))
            }
            failure.withLock { $0 = nil }
            return true
        } catch let error as BackupError where error.kind == .inUse {
            logger.notice("the nightly backup waits an hour: \(error)")
        } catch {
            fail("The nightly backup failed, and is tried again each hour: \(error).")
        }
        return false
    }

    /// A place that has become empty is most likely the mount point of a disk that is away. A new
    /// place there would fill another disk, and vanish under the next mount.
    private func requireEarlierBackups(in place: BackupPlace) throws {
        guard let record = places.nightlyRecord, !place.liesIn(directory), try place.isNew() else {
            return
        }
        throw BackupError(
            "the earlier backups are no longer in \(record.place). If its disk is not mounted, "
                + "mount it; to begin anew there, run "
                + "`magpie backup --out \(record.address.shellWord)`")
    }

    /// Returns true if the place has the day's backup already, which then counts as this node's.
    private func adoptsBackup(
        in repository: Repository, _ place: BackupPlace, since dayMs: Milliseconds
    ) throws -> Bool {
        let names = try repository.backups()
        guard let name = names.last, let origin = try repository.origin(of: name),
            source.isOrigin(origin),
            (dayMs...max(dayMs, clock.wallMilliseconds())).contains(origin.atMs)
        else { return false }
        _ = try ask(.end)
        if places.nightlyRecord?.span?.upperBound == name { return true }
        let manifest = try repository.manifest(name)
        var record = PlaceRecord(place.fullAddress, backups: names, isByHand: false)
        (record.isLacking, record.warnings) = (!manifest.isWhole, manifest.warnings)
        _ = try? ask(.note(record.encoded()))
        return true
    }

    private func log(_ result: BackupResult) {
        for name in result.deleted { logger.notice("deleted the old backup: \(name)") }
        for warning in result.warnings { logger.warning("\(warning)") }
        logger.notice(
            "backup \(result.name) is complete",
            metadata: ["place": "\(result.place)", "newBytes": "\(result.writtenBytes)"])
    }

    private func fail(_ sentence: String) {
        let newest = places.nightlyRecord?.span?.upperBound
        failure.withLock { $0 = (sentence, newest) }
        logger.error("\(sentence)")
    }

    private func ask(_ request: BackupRequest) throws -> [UInt8] {
        let promise = Promise<Result<[UInt8], ServiceError>>()
        source.backUp(request) { promise.fulfil($0) }
        return try promise.wait().get()
    }
}
