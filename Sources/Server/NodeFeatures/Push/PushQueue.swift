import ChatModel
import NodeCore
import Replication

/// The pushes that are owed, one for each device and conversation, and whose turn it is.
///
/// A step function. It holds no text: what to show is read from the rows for each try, so a message
/// that was read or erased meanwhile is not pushed. Each push service has its own line and its own
/// share of the requests, so a dead one holds up only its own subscribers.
struct PushQueue {
    /// One notification on one device.
    struct Target: Hashable, Sendable {
        let conversation: ConversationID
        let user: UserID
        let device: DeviceID
        /// The call that rings, which has a notification of its own.
        var ring: EntrySequence?
    }

    /// Entries that a target has not been pushed.
    private struct Debt {
        var seqs: ClosedRange<EntrySequence>
        var start: PushCursor

        func adding(_ other: Debt?) -> Debt {
            guard let other else { return self }
            return Debt(seqs: seqs.covering(other.seqs), start: start.earlier(other.start))
        }
    }

    private struct Delivery {
        let shard: GroupID
        let service: String
        /// What no request is under way for.
        var owed: Debt?
        var underWay: Debt?
        var failures = 0
        /// The last pause for want of rows.
        var postponedMs: Milliseconds = 0
    }

    private struct Service {
        /// Those whose turn may come, in order.
        var line: ArraySlice<Target> = []
        /// Those that wait for another try, by the second in which it is due.
        var paused: [UInt64: [Target]] = [:]
        /// Its deliveries, those under way included.
        var count = 0
        var requests = 0
        var requestsMax = PushLimits.serviceRequests.lowerBound
        /// Since when no request has had an answer.
        var failingSinceMs: Milliseconds?

        var mayRequest: Bool { !line.isEmpty && requests < requestsMax }
    }

    private let deliveriesMax: Int
    private var deliveries: [Target: Delivery] = [:]
    private var services: [String: Service] = [:]
    /// The services for which ``Service/mayRequest`` held when they joined, in their turn.
    private var turns: ArraySlice<String> = []
    private var hasTurn: Set<String> = []
    private var requests = 0
    private var userRequests: [UserID: Int] = [:]
    /// Pushes that were given up, for want of room or after the last try.
    private(set) var dropped = 0

    init(deliveriesMax: Int = PushLimits.deliveriesMax) { self.deliveriesMax = deliveriesMax }

    var count: Int { deliveries.count }

    /// Owes a burst to a device. What was owed to it in that conversation becomes one with it.
    mutating func add(
        _ burst: Burst, of shard: GroupID, to user: UserID, _ device: DeviceID, at service: String
    ) {
        let target = Target(
            conversation: burst.conversation, user: user, device: device,
            ring: burst.isRing ? burst.seqs.lowerBound : nil)
        let debt = Debt(seqs: burst.seqs, start: burst.start)
        if let delivery = deliveries[target] {
            deliveries[target]?.owed = debt.adding(delivery.owed)
            return
        }
        if count >= deliveriesMax { makeRoom() }
        deliveries[target] = Delivery(shard: shard, service: service, owed: debt)
        change(service) {
            $0.count += 1
            $0.line.insert(target, at: burst.isRing ? $0.line.startIndex : $0.line.endIndex)
        }
    }

    /// Begins the next request; nil when none may begin now. Answer it with ``finish(_:_:nowMs:)``.
    mutating func next() -> (target: Target, seqs: ClosedRange<EntrySequence>)? {
        while requests < PushLimits.requestsMax, let name = turns.popFirst() {
            hasTurn.remove(name)
            guard services[name]?.mayRequest == true, let target = services[name]?.line.popFirst()
            else { continue }
            guard userRequests[target.user, default: 0] < PushLimits.userRequestsMax else {
                change(name) { $0.paused[0, default: []].append(target) }
                continue
            }
            guard let debt = deliveries[target]?.owed.take() else { continue }
            userRequests[target.user, default: 0] += 1
            deliveries[target]?.underWay = debt
            requests += 1
            change(name) { $0.requests += 1 }
            return (target, debt.seqs)
        }
        return nil
    }

    private mutating func endRequest(_ target: Target) -> (Delivery, tried: Debt) {
        guard var delivery = deliveries[target], let tried = delivery.underWay.take() else {
            preconditionFailure("a request ends once")
        }
        requests -= 1
        userRequests[target.user] = userRequests[target.user].flatMap { $0 > 1 ? $0 - 1 : nil }
        return (delivery, tried)
    }

    /// Ends a request that was not made, because its rows are out of reach or outdated. That uses
    /// up no try, and does not count against the service.
    mutating func postpone(_ target: Target, nowMs: Milliseconds) {
        var (delivery, tried) = endRequest(target)
        let pauseMs = min(max(1_000, 2 * delivery.postponedMs), PushLimits.pauseMsMax)
        (delivery.owed, delivery.postponedMs) = (tried.adding(delivery.owed), pauseMs)
        deliveries[target] = delivery
        change(delivery.service) {
            $0.requests -= 1
            $0.paused[(nowMs + pauseMs + 999) / 1_000, default: []].append(target)
        }
    }

    /// Ends a request; `outcome` is nil when there was nothing to push.
    mutating func finish(_ target: Target, _ outcome: PushOutcome?, nowMs: Milliseconds) {
        var (delivery, tried) = endRequest(target)
        var pauseMs: Milliseconds?
        if case .unavailable(_, let retryAfterMs) = outcome {
            delivery.failures += 1
            if delivery.failures < PushLimits.triesMax {
                delivery.owed = tried.adding(delivery.owed)
                pauseMs = max(
                    min(500 << delivery.failures, PushLimits.pauseMsMax),
                    min(retryAfterMs ?? 0, PushLimits.retryAfterMsMax))
            } else {
                dropped += 1
            }
        }
        if pauseMs == nil { delivery.failures = 0 }
        deliveries[target] = delivery.owed == nil ? nil : delivery
        change(delivery.service) { service in
            let range = PushLimits.serviceRequests
            service.requests -= 1
            switch outcome {
            case .taken: service.requestsMax = min(service.requestsMax + 1, range.upperBound)
            case .unavailable: service.requestsMax = max(service.requestsMax / 2, range.lowerBound)
            case .gone, .refused, nil: break
            }
            if case .unavailable = outcome {
                service.failingSinceMs = service.failingSinceMs ?? nowMs
            } else if outcome != nil {
                service.failingSinceMs = nil
            }
            if let pauseMs {
                service.paused[(nowMs + pauseMs + 999) / 1_000, default: []].append(target)
            } else if delivery.owed != nil {
                service.line.append(target)
            } else {
                service.count -= 1
            }
        }
        if let sinceMs = services[delivery.service]?.failingSinceMs,
            nowMs >= sinceMs + PushLimits.failingMsMax
        {
            giveUp(delivery.service)
        }
    }

    /// Otherwise its many pushes would hold the cursors of their shards back for hours.
    private mutating func giveUp(_ name: String) {
        var victims: [Target] = []
        change(name) { service in
            victims = Array(service.line) + service.paused.values.joined()
            (service.line, service.paused, service.failingSinceMs) = ([], [:], nil)
        }
        for target in victims { remove(target) }
        dropped += victims.count
    }

    /// Puts those in line whose pause is over.
    mutating func resume(nowMs: Milliseconds) {
        for name in services.filter({ !$0.value.paused.isEmpty }).keys.sorted() {
            change(name) { service in
                for second in service.paused.keys.filter({ $0 <= nowMs / 1_000 }).sorted() {
                    service.line += service.paused.removeValue(forKey: second) ?? []
                }
            }
        }
    }

    /// Forgets what waits of a shard that another node leads now. Requests under way go on.
    mutating func forget(_ shard: GroupID) {
        let gone = Set(
            deliveries.filter { $0.value.shard == shard && $0.value.underWay == nil }.keys)
        if gone.isEmpty { return }
        for name in services.keys.sorted() {
            change(name) { service in
                service.line.removeAll(where: gone.contains)
                service.paused = service.paused.mapValues { $0.filter { !gone.contains($0) } }
                    .filter { !$0.value.isEmpty }
            }
        }
        for target in gone { remove(target) }
    }

    /// How far the cursor of each shard may go for what is owed.
    var limits: [GroupID: PushCursor] {
        var limits: [GroupID: PushCursor] = [:]
        for delivery in deliveries.values {
            guard let debt = delivery.owed?.adding(delivery.underWay) ?? delivery.underWay else {
                continue
            }
            limits[delivery.shard] = limits[delivery.shard]?.earlier(debt.start) ?? debt.start
        }
        return limits
    }

    /// Gives up pushes of the service that has the most, first those that have failed. Finding it
    /// takes time, so a hundredth of its pushes go at once.
    private mutating func makeRoom() {
        guard
            let name = services.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) })?
                .key
        else { return }
        var victims: [Target] = []
        change(name) { service in
            let wanted = service.count / 100 + 1
            while victims.count < wanted, let second = service.paused.keys.min() {
                if let target = service.paused[second]?.popLast() { victims.append(target) }
                if service.paused[second] == [] { service.paused[second] = nil }
            }
            while victims.count < wanted, let target = service.line.popFirst() {
                victims.append(target)
            }
        }
        for target in victims { remove(target) }
        dropped += victims.count
    }

    /// Removes a delivery that was taken out of its service's line or pause.
    private mutating func remove(_ target: Target) {
        guard let delivery = deliveries.removeValue(forKey: target) else { return }
        change(delivery.service) { $0.count -= 1 }
    }

    /// Changes a service, which exists while it has deliveries, and gives it a turn if it can use
    /// one.
    private mutating func change(_ name: String, _ body: (inout Service) -> Void) {
        var service = services.removeValue(forKey: name) ?? Service()
        body(&service)
        if service.mayRequest, hasTurn.insert(name).inserted { turns.append(name) }
        if service.count > 0 { services[name] = service }
    }
}
