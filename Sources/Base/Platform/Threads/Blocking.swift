/// Between `async` code and long work that reads best as blocking calls, such as a backup.
package enum Blocking {
    /// Runs `body` on a thread of its own, which has let go of it when this returns.
    package static func run<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        let lane = ThreadScheduler().lane("blocking")
        return try await withCheckedThrowingContinuation { continuation in
            lane.submit {
                let result = Result(catching: body)
                // A job that is submitted from within starts after this one has been released.
                lane.submit {
                    continuation.resume(with: result)
                    lane.stop()
                }
            }
        }
    }

    /// Blocks such a thread until `body` has returned.
    package static func wait<Value: Sendable>(
        _ body: @escaping @Sendable () async throws -> Value
    ) throws -> Value {
        let promise = Promise<Result<Value, any Error>>()
        Task {
            do {
                promise.fulfil(.success(try await body()))
            } catch {
                promise.fulfil(.failure(error))
            }
        }
        return try promise.wait().get()
    }

    /// Blocks such a thread for a while.
    package static func pause(_ time: Duration) { _ = Latch().wait(time) }
}
