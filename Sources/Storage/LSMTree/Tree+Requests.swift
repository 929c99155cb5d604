import Platform
import Synchronization

extension Tree {
    /// Blocks until the requested compactions are done, which do not rest meanwhile, or until
    /// `check` throws. Unlike ``waitForQuiet()``, it also returns while writes go on.
    package func waitForRequests<Failure>(checking check: () throws(Failure) -> Void)
        throws(Failure)
    {
        let latch = Latch()
        state.withLock { $0.waiters.append(latch) }
        defer { state.withLock { $0.waiters.removeAll { $0 === latch } } }
        while hasRequests {
            try check()
            Blocking.pause(.milliseconds(5))
        }
    }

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
