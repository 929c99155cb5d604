import Synchronization

/// Collects what callbacks report, on any thread.
package final class Recorded<Value: Sendable>: Sendable {
    private let values = Mutex<[Value]>([])

    /// Starts empty.
    package init() {}

    /// The values in order of arrival.
    package var all: [Value] { values.withLock { $0 } }

    /// The newest value; nil while nothing was reported.
    package var last: Value? { all.last }

    /// Records a value behind the others.
    package func add(_ value: Value) { values.withLock { $0.append(value) } }

    /// Returns all values and forgets them.
    @discardableResult
    package func take() -> [Value] { values.withLock { exchange(&$0, with: []) } }
}
