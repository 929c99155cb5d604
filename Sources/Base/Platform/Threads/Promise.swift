/// A value that one thread gives and another waits for. As ``Latch``, for tests and tools.
package final class Promise<Value: Sendable>: Sendable {
    private let monitor: ThreadMonitor<Value?> = ThreadMonitor(nil)

    /// A promise without a value.
    package init() {}

    /// Gives the value; the first one stays.
    package func fulfil(_ value: Value) {
        monitor.change { if $0 == nil { $0 = value } }
        monitor.notifyAll()
    }

    /// Blocks this thread until there is a value.
    package func wait() -> Value {
        SharedThreads.keepPromise()
        return monitor.run { value in
            if let value { return .leave(value) }
            return .wait(until: nil)
        }
    }
}
