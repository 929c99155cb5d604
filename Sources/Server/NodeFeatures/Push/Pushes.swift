package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
package import RaftCore
package import Session
package import ShardStore
import Synchronization

/// Web Push on one node: devices subscribe, apply notes new messages in the ``PushBacklog``, and a
/// ``PushWorker`` pushes them.
package final class Pushes: Sendable {
    private let shards: Shards
    /// Nil on a node that does not push.
    private let backlog: PushBacklog?
    private let names: Names
    private let quotas: Quotas
    private let scheduler: any Scheduler
    private let started = Mutex<PushWorker?>(nil)

    package init(
        shards: Shards, backlog: PushBacklog?, names: Names, quotas: Quotas,
        scheduler: any Scheduler
    ) {
        self.shards = shards
        self.backlog = backlog
        self.names = names
        self.quotas = quotas
        self.scheduler = scheduler
        backlog?.divide(among: shards.map)
    }

    /// 32 bytes to make the VAPID key of. All nodes have them, and unlike ``ClusterSecrets`` they
    /// never change: browsers bind their subscriptions to that key.
    package var secret: [UInt8] { names.secret(for: "push") }

    /// What was pushed since the start, and what waits.
    package var report: PushReport { worker?.figures.withLock { $0 } ?? PushReport() }

    private var worker: PushWorker? { started.withLock { $0 } }

    // MARK: The worker

    /// Begins to push.
    ///
    /// - Precondition: ``NodeConfiguration/isPushing``; called once.
    package func start(through sender: any PushSender) {
        guard let backlog else { preconditionFailure("push is configured") }
        let worker = PushWorker(
            shards: shards, names: names, backlog: backlog, sender: sender,
            lane: scheduler.lane("push"))
        started.withLock { $0 = worker }
        worker.wake()
    }

    /// Stops the worker, if one was started.
    package func stop() { started.withLock { $0.take() }?.stop() }

    /// Notes the messages of a log entry that was just applied.
    package func note(_ events: [Event], of shard: ShardID, at index: LogIndex) {
        guard backlog?.note(shard, at: index, events, nowMs: shards.monotonicMs) == true,
            shards.leads(shard)
        else { return }
        worker?.wake()
    }

    /// Notes that a log entry has finished a split.
    package func note(_ split: Split, at index: LogIndex) {
        backlog?.divide(among: shards.map)
        backlog?.note(split, at: index)
    }

    /// Notes that a shard's rows were replaced by a snapshot.
    package func noteInstalled(_ shard: ShardID, upTo index: LogIndex) {
        backlog?.divide(among: shards.map)
        backlog?.noteInstalled(shard, upTo: index)
    }

    /// Notes that this node began or ceased to lead a shard.
    package func noteLeadership() { worker?.wake() }

    // MARK: Subscriptions

    /// Gives the asker's device its subscription, or ends it. Writes nothing if it is so already.
    package func setSubscription(
        _ subscription: PushSubscription?, of identity: Identity, answer: @escaping Answer<Void>
    ) {
        let (user, device) = (identity.user, identity.device)
        var wanted = subscription
        wanted?.keyNumber = identity.key
        shards.read(.slots([user.slot]), by: identity, orRefuse: answer) {
            try $0.push.storedSubscription(user, device)
        } then: { [self, wanted] present in
            if wanted == present { return answer(.success(())) }
            let command: PushCommand =
                wanted.map { .subscribe(user, device, $0) }
                ?? .unsubscribe(user, device, endpoint: nil)
            quotas.work.charge(.user(user), WorkShares.change)
            shards.propose(.push(command), orRefuse: answer) { _ in answer(.success(())) }
        }
    }

    /// Sends the asker's device a test push, and answers once its push service has.
    package func testPush(to identity: Identity, answer: @escaping Answer<Void>) {
        let user = identity.user
        readSubscription(of: identity, orRefuse: answer) { [self] subscription in
            guard let subscription, let sender = worker?.sender else {
                return answer(.failure(ServiceError(.notFound, "this device has no subscription")))
            }
            if let refusal = quotas.testPushRefusal(user) { return answer(.failure(refusal)) }
            sender.send(Push(user: user, subscription: subscription, content: .test)) { [self] in
                switch $0 {
                case .taken: answer(.success(()))
                // Not `unavailable`, which clients would take for this server's trouble.
                case .refused(let detail), .unavailable(let detail, _):
                    answer(.failure(ServiceError(.conflict, detail)))
                case .gone(let detail):
                    let end = PushCommand.unsubscribe(
                        user, identity.device, endpoint: subscription.endpoint)
                    shards.propose(.push(end)) { _ in answer(.failure(ServiceError(.gone, detail)))
                    }
                }
            }
        }
    }

    private func readSubscription(
        of identity: Identity, orRefuse answer: @escaping Answer<Void>,
        then next: @escaping @Sendable (PushSubscription?) -> Void
    ) {
        let nowMs = shards.wallMs
        shards.read(
            .slots([identity.user.slot]), by: identity, orRefuse: answer,
            { try $0.push.subscription(identity.user, identity.device, nowMs: nowMs) }, then: next)
    }
}
