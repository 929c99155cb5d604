import Bytes
import Logging
import NIOCore
import NIOPosix
import Platform
import Synchronization

@testable import ACME

/// A machine whose time passes when somebody waits, and ends at a given moment: then waiting
/// throws, and whoever ran in circles is done.
final class TestMachine: Clock, RandomSource {
    static let start: Int64 = 1_800_000_000

    private struct State {
        var now = TestMachine.start
        var generator = SplitMix64(seed: 7)
    }

    private let state = Mutex(State())
    private let end: Int64

    init(seconds: Int64) { end = Self.start + seconds }

    var now: Int64 { state.withLock { $0.now } }

    func monotonicNanoseconds() -> UInt64 { UInt64(now) * 1_000_000_000 }

    func wallMilliseconds() -> WallMilliseconds { UInt64(now) * 1_000 }

    func bytes(_ count: Int) -> [UInt8] {
        state.withLock { state in
            (0..<count).map { _ in UInt8(truncatingIfNeeded: state.generator.next()) }
        }
    }

    func wait(_ seconds: Int64) throws {
        try state.withLock { state in
            guard state.now + seconds <= end else { throw CancellationError() }
            state.now += seconds
        }
    }

    var surroundings: Surroundings {
        Surroundings(clock: self, random: self) { try self.wait($0) }
    }
}

/// Log lines, with their levels.
struct LogLines: LogHandler {
    let take: @Sendable (String) -> Void
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.trace

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { take("\(event.level): \(event.message)") }
}
