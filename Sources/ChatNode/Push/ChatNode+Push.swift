import ChatEngine
package import ChatModel
import Platform
package import Session
import Synchronization

/// Web Push: devices subscribe, and a ``PushWorker`` pushes messages to them.
extension ChatNode {
    /// 32 bytes to make the VAPID key of. All nodes have them, and unlike ``secret(for:)`` they
    /// never change: browsers bind their subscriptions to that key.
    package var pushSecret: [UInt8] { names.secret(for: "push") }

    /// Any thread.
    package var pushReport: PushReport { pushWorker?.figures.withLock { $0 } ?? PushReport() }

    var pushWorker: PushWorker? { pushing.withLock { $0 } }

    /// Begins to push.
    ///
    /// - Precondition: ``NodeConfiguration/isPushing``; called once.
    package func startPushing(through sender: any PushSender) {
        guard let backlog = machine.pushBacklog else { preconditionFailure("push is configured") }
        let worker = PushWorker(node: self, backlog: backlog, sender: sender)
        pushing.withLock { $0 = worker }
        worker.wake()
    }

    /// Gives the asker's device its subscription, or ends it. Writes nothing if it is so already.
    package func setSubscription(
        _ subscription: PushSubscription?, of identity: Identity, answer: @escaping Answer<Void>
    ) {
        let (user, device) = (identity.user, identity.device)
        var wanted = subscription
        wanted?.keyNumber = identity.key
        read(fresh(user, for: identity), for: .user(user), orRefuse: answer) {
            try $0.storedSubscription(user, device)
        } then: { [self, wanted] present in
            if wanted == present { return answer(.success(())) }
            let command: PushCommand =
                wanted.map { .subscribe(user, device, $0) }
                ?? .unsubscribe(user, device, endpoint: nil)
            quotas.work.charge(.user(user), WorkShares.change)
            propose(.push(command), orRefuse: answer) { _ in answer(.success(())) }
        }
    }

    /// Sends the asker's device a test push, and answers once its push service has.
    package func testPush(to identity: Identity, answer: @escaping Answer<Void>) {
        let user = identity.user
        readSubscription(of: identity, orRefuse: answer) { [self] subscription in
            guard let subscription, let sender = pushWorker?.sender else {
                return answer(.failure(ServiceError(.notFound, "this device has no subscription")))
            }
            if configuration.limits.isRateLimited,
                let waitMs = quotas.testPushes.take(user, nowMs: seams.clock.wallMilliseconds())
            {
                let detail = "too many test pushes; wait a little"
                return answer(.failure(ServiceError(.rateLimited, detail, retryAfterMs: waitMs)))
            }
            sender.send(Push(user: user, subscription: subscription, content: .test)) { [self] in
                switch $0 {
                case .taken: answer(.success(()))
                // Not `unavailable`, which clients would take for this server's trouble.
                case .refused(let detail), .unavailable(let detail, _):
                    answer(.failure(ServiceError(.conflict, detail)))
                case .gone(let detail):
                    let end = PushCommand.unsubscribe(
                        user, identity.device, endpoint: subscription.endpoint)
                    propose(.push(end)) { _ in answer(.failure(ServiceError(.gone, detail))) }
                }
            }
        }
    }

    private func readSubscription(
        of identity: Identity, orRefuse answer: @escaping Answer<Void>,
        then next: @escaping @Sendable (PushSubscription?) -> Void
    ) {
        let nowMs = seams.clock.wallMilliseconds()
        read(
            fresh(identity.user, for: identity), for: .user(identity.user), orRefuse: answer,
            { try $0.subscription(identity.user, identity.device, nowMs: nowMs) }, then: next)
    }
}
