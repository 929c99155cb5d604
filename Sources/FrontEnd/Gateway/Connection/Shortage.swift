import Logging
import NIOCore
import Synchronization

/// Tells the operator that clients were turned away for lack of something: in the log at most once
/// a minute, and among the warnings for a day.
final class Shortage: Sendable {
    private struct State {
        var count: UInt64 = 0
        var lastTime: NIODeadline?
        var nextLogTime: NIODeadline = .distantPast
    }

    private let text: String
    private let logger: Logger
    private let state: Mutex<State> = Mutex(State())

    /// `text` names the limit, and says how to raise it.
    init(_ text: String, logger: Logger) { (self.text, self.logger) = (text, logger) }

    /// How many clients were turned away since the start.
    var count: UInt64 { state.withLock { $0.count } }

    var warning: String? {
        guard let last = state.withLock({ $0.lastTime }) else { return nil }
        return NIODeadline.now() < last + .hours(24) ? text : nil
    }

    /// Counts a client that was turned away.
    func note() {
        let now = NIODeadline.now()
        let isDue = state.withLock { state in
            state.count += 1
            state.lastTime = now
            guard now >= state.nextLogTime else { return false }
            state.nextLogTime = now + .minutes(1)
            return true
        }
        if isDue { logger.warning("\(text)") }
    }
}
