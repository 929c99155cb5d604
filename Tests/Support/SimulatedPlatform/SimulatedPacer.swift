import Platform
import Synchronization

/// The pacer of all simulated lanes. Work takes no simulated time, so nothing rests. But each pause
/// asks for the urgency, as on a machine whose event loop is always late.
package final class SimulatedPacer: Pacer {
    private let observer = Mutex<(@Sendable (Double) -> Void)?>(nil)

    /// From now on `observer` gets the urgency of each pause.
    package func observe(_ observer: @escaping @Sendable (Double) -> Void) {
        self.observer.withLock { $0 = observer }
    }

    package func giveWay(urgency: () -> Double) {
        let urgency = urgency()
        precondition((0...1).contains(urgency), "an urgency lies between 0 and 1")
        observer.withLock { $0 }?(urgency)
    }
}
