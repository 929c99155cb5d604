package import Backup
import Bytes
package import ChatModel
import Platform

/// Makes one backup, for the command and for the night alike: rereads old objects, carries a
/// ``BackupRun`` out, deletes old backups, and tells the node how the place stands. It keeps to a
/// rate, and waits out a node that is away for a moment. Blocks.
package struct BackupJob {
    /// Whether the place may belong to another line of the cluster's history.
    package var isTakingOver = false
    /// The backups whose deletion an operator has agreed to; nil at night, when nobody is asked.
    package var announced: [BackupName]?
    /// Is told why the node refuses, when the job begins to wait for it.
    package var waiting: (String) -> Void = { _ in }

    private let place: BackupPlace
    private let terms: BackupTerms
    private let keeping: Keeping
    private let bytesPerSecond: UInt64
    private let ask: (BackupRequest) throws -> [UInt8]
    private let clock = LinuxClock()

    /// `ask` throws a ``ServiceError`` when the node refuses or is away.
    package init(
        to place: BackupPlace, terms: BackupTerms, keeping: Keeping, megabytesPerSecond: Int,
        ask: @escaping (BackupRequest) throws -> [UInt8]
    ) {
        (self.place, self.terms, self.keeping, self.ask) = (place, terms, keeping, ask)
        bytesPerSecond = UInt64(megabytesPerSecond) << 20
    }

    /// `progress` is told the bytes of each step, and the run once the rereading is over.
    package func run(
        in repository: Repository, progress: (BackupRun?, Int) -> Void = { _, _ in }
    ) throws -> BackupResult {
        if let origin = terms.origin { try repository.admit(origin, isTakingOver: isTakingOver) }
        let scrub = try Scrub(repository)
        while let bytes = try paced(scrub.step) { progress(nil, bytes) }
        let run = try BackupRun(repository, after: scrub, isTakingOver: isTakingOver)
        do {
            while let bytes = try paced({ try step(run) }) { progress(run, bytes) }
        } catch let error as BackupError where error.kind == .noRoom {
            // Half a backup is worth less than the room that it takes.
            _ = try? repository.delete([])
            throw error
        } catch let error as ServiceError {
            throw BackupError(error.detail)
        }
        guard let name = run.name, let manifest = run.manifest else {
            preconditionFailure("a run that asks for its end is complete")
        }
        // The backup is complete, whether the node hears of it or not.
        _ = try? ask(.end)
        let deleted = keeping.surplus(of: try repository.entries())
            .filter { announced?.contains($0) ?? true }
        try repository.delete(deleted)
        let result = BackupResult(
            place: repository.place, name: name, manifest: manifest, writtenBytes: run.writtenBytes,
            deleted: deleted, scrub: try scrub.finish(after: run),
            versionsWarning: repository.versionsWarning)
        try tell(result, backups: repository.backups())
        return result
    }

    /// Returns the bytes of the node's answer; nil when the backup is complete.
    private func step(_ run: BackupRun) throws -> Int? {
        guard let request = run.request, request != .end else { return nil }
        let bytes = try patiently(telling: waiting) { try ask(request) }
        try run.take(BackupAnswer(unpacking: bytes))
        return bytes.count
    }

    private func paced(_ step: () throws -> Int?) rethrows -> Int? {
        let startNs = clock.monotonicNanoseconds()
        guard let bytes = try step() else { return nil }
        let dueNs = startNs + UInt64(bytes) * 1_000_000_000 / bytesPerSecond
        Blocking.pause(.nanoseconds(dueNs - min(dueNs, clock.monotonicNanoseconds())))
        return bytes
    }

    private func tell(_ result: BackupResult, backups: [BackupName]) {
        var record = PlaceRecord(place.fullAddress, backups: backups, isByHand: announced != nil)
        record.wasNightly = record.place == PlaceRecord.place(of: terms.nightlyPlace)
        (record.isLacking, record.warnings) = (!result.manifest.isWhole, result.warnings)
        _ = try? ask(.note(record.encoded()))
    }
}

/// Repeats a call to a node for a minute, enough for a restart or an election, while it is refused
/// for a reason that may pass. Blocks.
package func patiently<Value>(
    telling waiting: (String) -> Void = { _ in }, _ call: () throws -> Value
) throws -> Value {
    var reason: String?
    let clock = LinuxClock()
    let endNs = clock.monotonicNanoseconds() + 60_000_000_000
    while true {
        do {
            return try call()
        } catch let error as ServiceError
            where [.unavailable, .noQuorum, .rateLimited].contains(error.code)
            && clock.monotonicNanoseconds() < endNs
        {
            if exchange(&reason, with: error.detail) != error.detail { waiting(error.detail) }
            Blocking.pause(.seconds(1))
        }
    }
}
