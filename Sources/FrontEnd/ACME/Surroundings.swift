import NIOCore
import Outbound
import Platform

/// What the keeper has of the machine beside files and sockets: time, randomness, and waiting.
struct Surroundings: Sendable {
    var clock: any Clock
    var random: any RandomSource
    /// Returns after that many seconds; throws when the task is cancelled, or nothing can wait.
    var wait: @Sendable (_ seconds: Int64) async throws -> Void

    /// Seconds since 1970.
    var now: Int64 { Int64(clamping: clock.wallMilliseconds() / 1_000) }

    static func machine(_ group: any EventLoopGroup) -> Surroundings {
        Surroundings(clock: LinuxClock(), random: SystemRandom()) { seconds in
            try await group.pause(.seconds(seconds))
        }
    }
}
