import Backup
import Bytes
import Foundation
import NIOHTTP1
import Platform
import Synchronization

/// Keeps other writers out of a place in S3.
///
/// Each writer puts an object with the time in its name, and then looks for others. So two that
/// come at once may both give up, but never both go on.
final class S3Lock: Sendable {
    /// A writer renews its lock five times as often.
    private static let lifeMs: UInt64 = 600_000
    /// Names this boot and this namespace of processes, where a process id means something.
    private static let machine: String? = {
        guard let boot = FileHandle(forReadingAtPath: "/proc/sys/kernel/random/boot_id"),
            let id = try? boot.read(upToCount: 64),
            let space = try? FileManager.default.destinationOfSymbolicLink(
                atPath: "/proc/self/ns/pid")
        else { return nil }
        return Hex.encode(word: Checksum.xxh3(Array(id) + Array(space.utf8)))
    }()

    private struct State {
        var held: (name: String, atMs: UInt64)?
        var isAbandoned = false
    }

    private let client: S3Client
    private let clock = LinuxClock()
    private let state = Mutex(State())

    init(_ client: S3Client) { self.client = client }

    /// Throws when another writer has the lock.
    func take() throws {
        let own = try renew()
        for name in try client.list(prefix: "locks/") where name != own {
            let fields = name.dropFirst("locks/".count).split(separator: "-")
            guard let atMs = fields.first.flatMap({ UInt64($0) }) else { continue }
            let nowMs = clock.wallMilliseconds()
            guard max(nowMs, atMs) - min(nowMs, atMs) > Self.lifeMs || Self.hasEnded(fields) else {
                release()
                throw BackupError(
                    "\(client.place) is in use by another backup; if that was killed, the place is "
                        + "free at \(UTCTime(ms: atMs + Self.lifeMs))", .inUse)
            }
            _ = try client.ask(.DELETE, name)
        }
    }

    /// Renews a held lock when that is due; call it before each request. After a long pause another
    /// writer may have come, so the lock is taken anew.
    func keep() throws {
        let (held, isAbandoned) = state.withLock { ($0.held, $0.isAbandoned) }
        if isAbandoned { throw Self.interrupted }
        guard let ageMs = held.map({ clock.wallMilliseconds() &- $0.atMs }) else { return }
        if ageMs > Self.lifeMs { try take() } else if ageMs > Self.lifeMs / 5 { _ = try renew() }
    }

    /// Does nothing without the lock.
    func release() {
        state.withLock { if let name = $0.held.take()?.name { _ = try? client.ask(.DELETE, name) } }
    }

    /// Releases the lock from another thread than the writer's, whose next change fails.
    func abandon() {
        state.withLock { $0.isAbandoned = true }
        release()
    }

    private static var interrupted: BackupError { BackupError("interrupted") }

    /// The mutex is held during the calls, so that ``abandon()`` misses no object under way.
    private func renew() throws -> String {
        try state.withLock { state in
            if state.isAbandoned { throw Self.interrupted }
            let nowMs = clock.wallMilliseconds()
            let name =
                "locks/\(nowMs)-\(Hex.encode(word: SystemRandom().word()))"
                + (Self.machine.map { "-\($0)-\(getpid())" } ?? "")
            _ = try client.ask(.PUT, name)
            if let old = state.held?.name { _ = try? client.ask(.DELETE, old) }
            state.held = (name, nowMs)
            return name
        }
    }

    /// Whether a lock is that of a process of this machine which no longer runs.
    private static func hasEnded(_ fields: [Substring]) -> Bool {
        guard fields.count == 4, String(fields[2]) == machine, let process = pid_t(fields[3]),
            process > 0
        else { return false }
        return kill(process, 0) != 0 && errno == ESRCH
    }
}
