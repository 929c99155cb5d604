package import ChatModel

/// Whoever keeps a ``PresenceTable`` on a lane. All members are used on that lane.
package protocol PresenceOwner: AnyObject, Sendable {
    var presence: PresenceTable { get set }
    var moment: PresenceMoment { get }
    /// True while those who listen have no room for more changes.
    var isBacklogged: Bool { get }
    /// Tells those who listen, and then calls `next` on the lane, at once or later.
    func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void)
    /// Runs `job` on the lane after a delay, behind the work that waits there. Never inline.
    func run(afterMs delay: Milliseconds, _ job: @escaping @Sendable () -> Void)
}

/// Ends leases as fast as their ends can be told.
///
/// When a node or a network fails, a great many leases end together. Ending them in one go would
/// hold up messages and flood the queues behind the lane, and a fixed quota for each second would
/// take far too long. So the work goes in slices: each queues behind the lane's other work, and
/// starts only when the one before has been told. What is not told yet waits in the table.
// Confined to the owner's lane.
package final class ExpiryPacer: @unchecked Sendable {
    /// The time between two calls of ``wake(_:)``.
    package static let wakeMs: Milliseconds = 1_000
    private static let backlogPauseMs: Milliseconds = 10

    private var isAwake = false

    package init() {}

    /// Ends the leases that are due, and those that fall due before the next call.
    package func wake(_ owner: some PresenceOwner) {
        if isAwake { return }
        isAwake = true
        runSlice(owner)
    }

    private func runSlice(_ owner: some PresenceOwner, waitedMs: Milliseconds = 0) {
        // A backlog that never ends must not keep everybody online.
        if owner.isBacklogged, waitedMs < Self.wakeMs {
            return owner.run(afterMs: Self.backlogPauseMs) {
                self.runSlice(owner, waitedMs: waitedMs + Self.backlogPauseMs)
            }
        }
        owner.announce(owner.presence.tick(at: owner.moment)) { [self] in
            let pauseMs = owner.presence.msUntilDue(at: owner.moment)
            isAwake = pauseMs < Self.wakeMs
            if isAwake { owner.run(afterMs: pauseMs) { self.runSlice(owner) } }
        }
    }
}
