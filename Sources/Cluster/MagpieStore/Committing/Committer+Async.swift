import Platform
import Synchronization

// Writes of tasks. A task submits its command itself if the queue admits it at once, and is
// suspended until the apply lane wakes it. Whatever may block happens on a lane instead.
extension Committer {
    /// The work of a suspended task, which waits for a lane.
    private final class Errand<Value: Sendable>: Sendable {
        typealias Work = @Sendable (_ checkCancellation: () throws -> Void) throws -> Staged<Value>

        struct Waiting: Sendable {
            let work: Work
            let task: CheckedContinuation<Value, any Error>
        }

        /// Whoever takes this out resumes the task.
        let waiting: Mutex<Waiting?> = Mutex(nil)
        private let isCancelled: Atomic<Bool> = Atomic(false)

        func run(_ queue: CommitQueue) {
            guard let (task, outcome) = work() else { return }
            switch outcome {
            case .success(let staged):
                queue.notify(at: staged.ticket) { [result = staged.result] in
                    task.resume(with: $0.map { .failure($0) } ?? result)
                }
            case .failure(let error): task.resume(throwing: error)
            }
        }

        /// The closure may hold the store, so it is gone before the task goes on.
        private func work() -> (
            CheckedContinuation<Value, any Error>, Result<Staged<Value>, any Error>
        )? {
            guard let waiting = waiting.withLock({ $0.take() }) else { return nil }
            let outcome = Result {
                try waiting.work {
                    if isCancelled.load(ordering: .relaxed) { throw CancellationError() }
                }
            }
            return (waiting.task, outcome)
        }

        func cancel() {
            isCancelled.store(true, ordering: .relaxed)
            abandon(CancellationError())
        }

        func abandon(_ error: any Error) {
            waiting.withLock { $0.take() }?.task.resume(throwing: error)
        }
    }

    nonisolated(nonsending) func write(async batch: Store.Batch) async throws {
        try Task.checkCancellation()
        guard batch.conditions.isEmpty else {
            return try await send(to: admissionLane) { [self] check in
                try stage(checking: check) { try $0.take(batch) }
            }
        }
        let write = try CommitQueue.Write(batch)
        guard case .submitted(let ticket) = try admit(write) else {
            return try await send(to: admissionLane) { [self] check in
                Staged(ticket: try submit(write, checking: check) ?? 0, result: .success(()))
            }
        }
        try await withCheckedThrowingContinuation { (task: CheckedContinuation<Void, any Error>) in
            queue.notify(at: ticket) { task.resume(with: $0.map { .failure($0) } ?? .success(())) }
        }
    }

    nonisolated(nonsending) func transact<Value: Sendable>(
        async body: @escaping @Sendable (Store.Transaction) throws -> Value
    ) async throws -> Value {
        try await send(to: transactionLane) { [self] check in try stage(checking: check, body) }
    }

    private nonisolated(nonsending) func send<Value: Sendable>(
        to lane: any Lane, _ work: @escaping Errand<Value>.Work
    ) async throws -> Value {
        let errand = Errand<Value>()
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { task in
                errand.waiting.withLock { $0 = Errand.Waiting(work: work, task: task) }
                do {
                    // The handler may have run before there was anything to abandon.
                    try Task.checkCancellation()
                    try queue.submit(to: lane) { [queue] in errand.run(queue) }
                } catch {
                    errand.abandon(error)
                }
            }
        } onCancel: {
            errand.cancel()
        }
    }
}
