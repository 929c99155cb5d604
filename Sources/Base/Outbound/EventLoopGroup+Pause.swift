package import NIOCore

extension EventLoopGroup {
    /// Returns after that time; throws when the task is cancelled, or the loops are gone.
    package func pause(_ time: TimeAmount) async throws {
        let timer = next().scheduleTask(in: time) {}
        try await withTaskCancellationHandler {
            try await timer.futureResult.get()
        } onCancel: {
            timer.cancel()
        }
    }
}
