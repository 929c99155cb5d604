import ChatModel
package import Platform

/// How old the ``UpgradeCheckpoint`` is, counted as shards count their inner time: a clock that
/// leaps ahead adds at most 20 minutes, and one that is set back takes nothing away.
package struct CheckpointAge: Sendable {
    private typealias Reading = (wallMs: Milliseconds, monotonicMs: Milliseconds)

    private static let longestStepMs: Milliseconds = 20 * 60_000

    private let path: String
    private var ms: Milliseconds
    private var seen: Reading

    /// The age that the checkpoint had reached when the node last ran. A damaged file counts as 0,
    /// which keeps the checkpoint longer.
    package init(in directory: String, _ files: any FileSystem, _ clock: any Clock) {
        path = "\(directory)/\(UpgradeCheckpoint.folder)/AGE"
        let digits = (try? files.contents(of: path, bytesMax: 20)) ?? []
        ms = min(
            Milliseconds(String(decoding: digits, as: UTF8.self)) ?? 0, UpgradeCheckpoint.lifeMs)
        seen = Self.read(clock)
    }

    /// Whether the checkpoint's day has passed.
    package var isOver: Bool { ms >= UpgradeCheckpoint.lifeMs }

    /// Adds the time since the last call; true if another minute has begun.
    package mutating func advance(_ clock: any Clock) -> Bool {
        let (before, now) = (ms, Self.read(clock))
        let stepMs = min(now.wallMs - min(seen.wallMs, now.wallMs), Self.longestStepMs)
        ms += max(stepMs, now.monotonicMs - seen.monotonicMs)
        seen = now
        return ms / 60_000 > before / 60_000
    }

    /// Writes the age into the checkpoint, so that a restart goes on from it.
    package func store(_ files: any FileSystem) throws {
        try files.replace(path, with: Array("\(ms)".utf8))
    }

    private static func read(_ clock: any Clock) -> Reading {
        (clock.wallMilliseconds(), clock.monotonicNanoseconds() / 1_000_000)
    }
}
