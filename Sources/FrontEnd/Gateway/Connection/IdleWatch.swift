import NIOCore

/// Closes an HTTP connection whose client is waited for and sends nothing for too long.
/// Hummingbird's own timer would not see the requests that ``FileHandler`` answers.
final class IdleWatch {
    private let channel: any Channel
    private let timeout: TimeAmount
    private var lastActive = NIODeadline.now()
    private var awaitsClient = true
    private var wasSending = false
    private var check: Scheduled<Void>?

    init(_ channel: any Channel, timeout: TimeAmount) {
        self.channel = channel
        self.timeout = timeout
        look()
    }

    /// A part of a request has come, or an answer has ended.
    func noteActivity(awaitsClient: Bool) {
        lastActive = .now()
        self.awaitsClient = awaitsClient
    }

    func stop() { check.take()?.cancel() }

    private func look() {
        let now = NIODeadline.now()
        // While an answer is still leaving, `StallHandler` watches the client.
        let unsent = (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        if unsent > 0 || wasSending { lastActive = now }
        wasSending = unsent > 0
        let deadline = (awaitsClient ? lastActive : now) + timeout
        guard now < deadline else { return channel.close(promise: nil) }
        check = channel.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.look() }
    }
}
