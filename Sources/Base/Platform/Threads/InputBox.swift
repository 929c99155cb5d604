public import Synchronization

/// A bounded queue whose consumer is made after it: lanes that feed each other need doors before
/// they have rooms.
@usableFromInline
package final class InputBox<Input: Sendable>: Sendable {
    /// A closure in a struct: a mutex over a bare closure type wraps it anew at every access.
    @usableFromInline struct Consumer: Sendable {
        @usableFromInline let take: @Sendable ([Input]) -> Void
    }

    @usableFromInline final class Door: Sendable {
        @usableFromInline let consumer = Mutex<Consumer?>(nil)

        @usableFromInline init() {}
    }

    @usableFromInline let mailbox: Mailbox<Input>
    @usableFromInline let door: Door

    /// A box of at most `limit` inputs, completions apart. It is inlinable for the same reason as
    /// a ``Mailbox``.
    @inlinable package init(limit: Int, lane: any Lane) {
        let door = Door()
        self.door = door
        mailbox = Mailbox(limit: limit, lane: lane) { inputs in
            guard let consumer = door.consumer.withLock({ $0 }) else {
                preconditionFailure("a box is opened before anything is put into it")
            }
            consumer.take(inputs)
        }
    }

    /// From now on `consumer` gets the inputs, on the lane. Called once, before the first input.
    package func open(_ consumer: @escaping @Sendable ([Input]) -> Void) {
        door.consumer.withLock { $0 = Consumer(take: consumer) }
    }

    /// Queues an input; false when the queue is full or closed.
    @inlinable package func put(_ input: Input, canWait: Bool = false) -> Bool {
        mailbox.put(input, canWait: canWait)
    }

    /// See ``Mailbox/putBrief(_:)``.
    @inlinable package func putBrief(_ input: Input) -> Bool { mailbox.putBrief(input) }

    /// See ``Mailbox/expectCompletion()``.
    @inlinable package func expectCompletion() { mailbox.expectCompletion() }

    /// Queues an input whose number is bounded by what was asked for.
    ///
    /// - Parameter isHandedOver: the job that calls ends soon, see `Lane.handOver`.
    @inlinable package func putCompletion(_ input: Input, isHandedOver: Bool = false) {
        mailbox.putCompletion(input, isHandedOver: isHandedOver)
    }

    /// See ``Mailbox/offerCompletion(_:)``.
    @inlinable package func offerCompletion(_ input: Input) { mailbox.offerCompletion(input) }

    /// Refuses further inputs.
    package func close() { mailbox.close() }

    /// Lets the consumer go, and with it what it holds: lanes that feed each other would keep each
    /// other. Called once the lane has stopped.
    package func empty() {
        let last = door.consumer.withLock { consumer -> Consumer? in
            let last = consumer
            consumer = Consumer { _ in }
            return last
        }
        withExtendedLifetime(last) {}
    }
}
