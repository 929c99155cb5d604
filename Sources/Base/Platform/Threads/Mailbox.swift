public import Synchronization

/// A bounded queue in front of a lane: many threads put items in, the lane's job takes all of them
/// at once. One wake-up is under way at most, however many items arrive.
///
/// Putting and taking are inlinable, so that callers get them specialized: generic code would look
/// up type metadata while it holds the lock that all threads want.
@usableFromInline
package final class Mailbox<Item: Sendable>: Sendable {
    @usableFromInline struct State {
        @usableFromInline var items: [Item] = []
        /// The list of the last drain, emptied. It takes the place of `items` at the next.
        @usableFromInline var spare: [Item] = []
        @usableFromInline var isWakeUpPending = false
        @usableFromInline var isCompletionExpected = false
        @usableFromInline var isClosed = false
    }

    /// The verb of ``Lane`` by which an item wakes it.
    @usableFromInline enum WakeUp: Sendable { case submit, handOver, offer }

    @usableFromInline let state = Mutex(State())
    @usableFromInline let limit: Int
    @usableFromInline let lane: any Lane
    @usableFromInline let drain: @Sendable ([Item]) -> Void

    /// A mailbox whose items `drain` gets on `lane`, in order, in batches.
    ///
    /// - Parameter limit: items that may wait; above it ``put(_:)`` answers false.
    @usableFromInline
    package init(limit: Int, lane: any Lane, drain: @escaping @Sendable ([Item]) -> Void) {
        precondition(limit > 0, "a mailbox needs room")
        self.limit = limit
        self.lane = lane
        self.drain = drain
    }

    /// Items waiting now.
    package var count: Int { state.withLock { $0.items.count } }

    /// Adds an item; false when the mailbox is full or closed, and then nothing happened.
    ///
    /// - Parameter canWait: the item wakes nobody while a completion is expected.
    @discardableResult
    @inlinable package func put(_ item: Item, canWait: Bool = false) -> Bool {
        enqueue(item, isLimited: true, by: .submit, canWait: canWait)
    }

    /// As ``put(_:canWait:)``, for an item that is dealt with briefly and without the disk. If
    /// nothing is ahead of it, the calling thread drains it at once; see ``Lane/runIfIdle(_:)``.
    @inlinable package func putBrief(_ item: Item) -> Bool {
        state.withLock { $0.items.isEmpty && !$0.isClosed } && lane.runIfIdle { drain([item]) }
            || put(item)
    }

    /// Promises that a completion will come, with which the items that can wait are drained. The
    /// lane calls this, and it holds until the next drain.
    @inlinable package func expectCompletion() {
        state.withLock { $0.isCompletionExpected = true }
    }

    /// Adds an item whatever the limit: for completions, whose number is bounded by what was asked.
    ///
    /// - Parameter isHandedOver: the job that calls has little left to do, see
    ///   ``Lane/handOver(_:)``.
    @discardableResult
    @inlinable package func putCompletion(_ item: Item, isHandedOver: Bool = false) -> Bool {
        enqueue(item, isLimited: false, by: isHandedOver ? .handOver : .submit, canWait: false)
    }

    /// The same by ``Lane/offer(_:)``. The drain may also get other items that have come meanwhile.
    @inlinable package func offerCompletion(_ item: Item) {
        _ = enqueue(item, isLimited: false, by: .offer, canWait: false)
    }

    /// Refuses further items; those that wait are still drained.
    package func close() {
        state.withLock { $0.isClosed = true }
    }

    @inlinable func enqueue(_ item: Item, isLimited: Bool, by wakeUp: WakeUp, canWait: Bool) -> Bool
    {
        let (accepted, mustWake) = state.withLock { state -> (Bool, Bool) in
            if state.isClosed || (isLimited && state.items.count >= limit) { return (false, false) }
            state.items.append(item)
            if canWait, state.isCompletionExpected { return (true, false) }
            defer { state.isWakeUpPending = true }
            return (true, !state.isWakeUpPending)
        }
        if mustWake { wake(by: wakeUp) }
        return accepted
    }

    @inlinable func wake(by wakeUp: WakeUp) {
        let job: @Sendable () -> Void = { [self] in runDrain() }
        switch wakeUp {
        case .submit: lane.submit(job)
        case .handOver: lane.handOver(job)
        case .offer: lane.offer(job)
        }
    }

    @inlinable func runDrain() {
        var items = state.withLock { state -> [Item] in
            state.isWakeUpPending = false
            state.isCompletionExpected = false
            swap(&state.items, &state.spare)
            return exchange(&state.spare, with: [])
        }
        if !items.isEmpty { drain(items) }
        guard items.capacity <= 1_024 else { return }
        items.removeAll(keepingCapacity: true)
        state.withLock { swap(&$0.spare, &items) }
    }
}
