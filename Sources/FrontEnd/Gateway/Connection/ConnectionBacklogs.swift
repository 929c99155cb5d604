import NIOCore
import Synchronization

/// Bounds the memory of HTTP answers that clients have not taken, over all connections. Those that
/// have waited longest are closed, so clients that don't read cannot crowd out those that do.
final class WaitingAnswers: Sendable {
    private struct Waiting {
        let close: @Sendable () -> Void
        let since = NIODeadline.now()
        var bytes = 0
    }

    private struct State {
        var waiting: [ObjectIdentifier: Waiting] = [:]
        var bytes = 0

        mutating func remove(_ connection: ObjectIdentifier) -> Waiting? {
            let removed = waiting.removeValue(forKey: connection)
            bytes -= removed?.bytes ?? 0
            return removed
        }
    }

    private let bytesMax: Int
    private let state = Mutex(State())

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// Notes how much waits in a connection whose buffer is full.
    func set(_ connection: ObjectIdentifier, bytes: Int, close: @escaping @Sendable () -> Void) {
        let surplus = state.withLock { state in
            var own = state.remove(connection) ?? Waiting(close: close)
            own.bytes = bytes
            var surplus: [Waiting] = []
            while state.bytes + bytes > bytesMax,
                let oldest = state.waiting.min(by: { $0.value.since < $1.value.since })
            {
                _ = state.remove(oldest.key)
                surplus.append(oldest.value)
            }
            state.waiting[connection] = own
            state.bytes += bytes
            return surplus
        }
        for waiting in surplus { waiting.close() }
    }

    /// The connection has room again, or has ended.
    func remove(_ connection: ObjectIdentifier) {
        state.withLock { _ = $0.remove(connection) }
    }
}
