package import Backup
package import ChatModel
import Platform

/// Carries a ``BackupRun`` out, for the command and for the night alike: asks the node, keeps to a
/// rate, waits out a node that is away for a moment, and deletes old backups at the end. Blocks.
package struct BackupJob {
    private let kept: Int
    private let bytesPerSecond: UInt64
    private let ask: (BackupRequest) throws -> [UInt8]

    /// `ask` throws a ``ServiceError`` when the node refuses or is away.
    package init(
        kept: Int, megabytesPerSecond: Int, ask: @escaping (BackupRequest) throws -> [UInt8]
    ) {
        (self.kept, bytesPerSecond, self.ask) = (kept, UInt64(megabytesPerSecond) << 20, ask)
    }

    /// Returns the run, which is complete. `progress` is told each step and the bytes it brought.
    package func run(
        in repository: Repository, progress: (BackupRun, Int) -> Void = { _, _ in }
    ) throws -> BackupRun {
        let (run, clock) = (try BackupRun(repository), LinuxClock())
        do {
            while let request = run.request, request != .end {
                let startNs = clock.monotonicNanoseconds()
                let bytes = try patiently { try ask(request) }
                try run.take(BackupAnswer(decoding: bytes))
                progress(run, bytes.count)
                let dueNs = startNs + UInt64(bytes.count) * 1_000_000_000 / bytesPerSecond
                Blocking.pause(.nanoseconds(dueNs - min(dueNs, clock.monotonicNanoseconds())))
            }
        } catch let error as BackupError where error.kind == .noRoom {
            // Half a backup is worth less than the room that it takes.
            try? repository.prune(keeping: .max)
            throw error
        } catch let error as ServiceError {
            throw BackupError(error.detail)
        }
        // The backup is complete, whether the node hears of it or not.
        _ = try? ask(.end)
        try repository.prune(keeping: kept)
        return run
    }
}

/// Repeats a call to a node for a minute, enough for a restart or an election, while it is refused
/// for a reason that may pass. Blocks.
package func patiently<Value>(_ call: () throws -> Value) throws -> Value {
    let clock = LinuxClock()
    let endNs = clock.monotonicNanoseconds() + 60_000_000_000
    while true {
        do {
            return try call()
        } catch let error as ServiceError
            where [.unavailable, .noQuorum, .rateLimited].contains(error.code)
            && clock.monotonicNanoseconds() < endNs
        {
            Blocking.pause(.seconds(1))
        }
    }
}
