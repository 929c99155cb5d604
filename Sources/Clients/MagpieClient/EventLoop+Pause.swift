package import NIOCore

extension EventLoop {
    /// Waits on a timer of this loop. Returns false at once when the task is cancelled.
    @discardableResult
    package func pause(_ time: Duration) async -> Bool {
        let timer = scheduleTask(in: TimeAmount(time)) {}
        return await withTaskCancellationHandler {
            (try? await timer.futureResult.get()) != nil
        } onCancel: {
            timer.cancel()
        }
    }
}
