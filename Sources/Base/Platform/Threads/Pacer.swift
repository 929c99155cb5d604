/// Lets the long work of one background lane give way to clients, in steps so short that a client
/// who waits for one of them hardly notices.
package protocol Pacer: Sendable {
    /// May put the calling thread to rest for a few milliseconds. Work calls it every 100 µs or so,
    /// and holds no lock then. Most calls only read the clock.
    ///
    /// - Parameter urgency: how far the work has fallen behind, from 0 to 1. The rests shrink as it
    ///   grows, and at 1 there are none. It is asked only when a rest is due.
    func giveWay(urgency: () -> Double)
}

/// The pacer of a scheduler whose lanes do not compete for processors.
struct NoPacer: Pacer {
    func giveWay(urgency: () -> Double) {}
}
