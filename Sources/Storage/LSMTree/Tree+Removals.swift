import Platform
import Synchronization

extension Tree {
    /// Calls `done` on a lane of the tree once the tables replaced so far are unlinked, except
    /// those that a snapshot holds. It is never called if the tree closes first.
    package func afterRemovals(_ done: @escaping @Sendable () -> Void) {
        compactionLane.submit { [weak self] in
            guard let self else { return }
            let (view, epoch) = state.withLock { ($0.view, $0.retired.last?.epoch) }
            // This makes the scrub let go of a replaced table.
            _ = scrubber.table(in: view)
            installLane.submit { [weak self] in self?.afterViews(through: epoch, done) }
        }
    }

    private func afterViews(through epoch: UInt64?, _ done: @escaping @Sendable () -> Void) {
        dropRetiredViews()
        guard let epoch, state.withLock({ $0.retired.contains { $0.epoch <= epoch } }) else {
            return installLane.submit(done)
        }
        installLane.submit(after: .milliseconds(1)) { [weak self] in
            self?.afterViews(through: epoch, done)
        }
    }
}
