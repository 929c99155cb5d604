internal import ChatModel

/// Takes a client's changes to its connection in order, and keeps each in the ``OutboxStore``, if
/// there is one, from before it is first sent until it is answered.
///
/// A store is asynchronous, and an actor would let one change overtake another while it waits for
/// it. So everything that happens becomes a step, and one task, the ``OutboxWorker``, takes them.
final class Outbox: Sendable {
    /// Something that the worker has to deal with.
    enum Step: Sendable {
        case add(MessageRequest, Draft?, Caller)
        case connected
        case answered(key: String, Result<Sent, ChatError>)
        case stopped(ServiceError)
    }

    /// The call that has added a change.
    enum Caller: Sendable {
        /// This call returns the seq, once the server has answered.
        case awaitingAnswer(CheckedContinuation<EntrySequence, any Error>)
        /// This call returns the key, once the change is stored.
        case awaitingStore(CheckedContinuation<String, any Error>)

        func fail(_ error: any Error) {
            switch self {
            case .awaitingAnswer(let call): call.resume(throwing: error)
            case .awaitingStore(let call): call.resume(throwing: error)
            }
        }
    }

    /// Each step belongs to a waiting call, a pending change or a socket, which bounds the stream.
    private let steps = AsyncStream.makeStream(of: Step.self)
    private let outcomes = AsyncStream.makeStream(
        of: ChatDelivery.self, bufferingPolicy: .bufferingNewest(OutboxWorker.pendingMax))

    /// The outcomes of changes that no call waits for.
    var deliveries: AsyncStream<ChatDelivery> { outcomes.stream }

    /// Begins with the `records` of the opened `store`. The task ends after ``close()``, when it
    /// has closed the store.
    func start(
        user: UserID, store: (any OutboxStore)?, records: [String: [UInt8]],
        connection: ClientConnection, courier: EncryptingCourier?
    ) -> Task<Void, Never> {
        Task { [steps, outcomes] in
            var worker = OutboxWorker(
                user: user, store: store, connection: connection, courier: courier,
                steps: steps.continuation, deliveries: outcomes.continuation)
            worker.restore(records)
            for await step in steps.stream { await worker.take(step) }
            await store?.close()
            outcomes.continuation.finish()
        }
    }

    /// Returns the seq of the change once the server has stored it.
    func submit(_ request: MessageRequest, _ draft: Draft?) async throws -> EntrySequence {
        try await withCheckedThrowingContinuation { add(request, draft, .awaitingAnswer($0)) }
    }

    /// Returns the key of the change once it is in the outbox.
    func enqueue(_ request: MessageRequest, _ draft: Draft?) async throws -> String {
        try await withCheckedThrowingContinuation { add(request, draft, .awaitingStore($0)) }
    }

    private func add(_ request: MessageRequest, _ draft: Draft?, _ caller: Caller) {
        if case .terminated = steps.continuation.yield(.add(request, draft, caller)) {
            caller.fail(ServiceError.clientClosed)
        }
    }

    /// Takes the events of the connection.
    func hear(_ event: ClientEvent) {
        switch event {
        case .connected: steps.continuation.yield(.connected)
        case .stopped(let error): steps.continuation.yield(.stopped(error))
        case .tokenExpired: steps.continuation.yield(.stopped(.tokenExpired))
        default: break
        }
    }

    /// Fails the calls that wait. Stored changes stay for the next start.
    func close() {
        steps.continuation.yield(.stopped(.clientClosed))
        steps.continuation.finish()
    }
}
