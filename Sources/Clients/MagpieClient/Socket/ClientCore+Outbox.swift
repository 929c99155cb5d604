internal import ChatModel
internal import Platform

extension ClientCore {
    /// Tries after which a change that the server fails on inside is given up.
    static let internalRefusalsMax = 8
    /// The server forgets a cid after ``Limits/dedupMs``. A day less allows for the nodes' clocks.
    static let repeatableMs = Limits().dedupMs - 24 * 3_600_000

    /// Puts a change into the outbox. Its number comes back in `resolve`. `triedAtMs` is set for a
    /// change that an earlier run may have sent. A change that is not `isRepeated` fails with
    /// whatever would lead to another try.
    mutating func submit(
        _ request: MessageRequest, triedAtMs: Milliseconds? = nil, isRepeated: Bool = true
    ) -> (number: UInt64, actions: [Action]) {
        let number = nextNumber
        nextNumber += 1
        guard phase != .stopped else {
            return (number, [.resolve(number, .failure(.clientClosed))])
        }
        guard isRepeated || phase == .live else {
            return (number, [.resolve(number, .failure(.notConnected))])
        }
        outbox[number] = OutboxItem(request: request, triedAtMs: triedAtMs, isRepeated: isRepeated)
        lanes[request.target, default: []].append(number)
        return (number, pump(request.target))
    }

    /// Sends the first change of a lane unless it is under way. A change fails instead if the
    /// server may have stored it and forgotten its cid.
    mutating func pump(_ lane: SendTarget) -> [Action] {
        var actions: [Action] = []
        while phase == .live, let number = lanes[lane]?.first, var item = outbox[number],
            !item.isInFlight
        {
            let triedAtMs = item.triedAtMs ?? serverTimeMs
            if serverTimeMs - min(triedAtMs, serverTimeMs) > Self.repeatableMs {
                let detail =
                    "the change was sent too long ago to be repeated safely; "
                    + "look whether the conversation has it"
                actions.append(.resolve(number, .failure(ServiceError(.gone, detail))))
                removeFirst(of: lane)
                continue
            }
            (item.isInFlight, item.triedAtMs) = (true, triedAtMs)
            outbox[number] = item
            actions.append(.transmit(ClientFrame(id: String(number), body: .message(item.request))))
            actions += watch()
        }
        return actions
    }

    /// Sends the first change of every lane, oldest first: after `ready`.
    mutating func pumpAll() -> [Action] {
        var actions: [Action] = []
        let fronts = lanes.compactMap { lane, numbers in numbers.first.map { ($0, lane) } }
        for (_, lane) in fronts.sorted(by: { $0.0 < $1.0 }) { actions += pump(lane) }
        return actions
    }

    /// The answer to a change.
    mutating func changeAnswered(
        _ number: UInt64, _ frame: ServerFrame
    ) -> [Action] {
        guard var item = outbox[number], lanes[item.request.target]?.first == number else {
            return []
        }
        switch frame {
        case .sent(let sent):
            var actions: [Action] = [
                .resolve(number, .success(sent)), .emit(.sent(sent, item.request)),
            ]
            if !sent.isDuplicate {
                actions += advance(sent.conversation, to: sent.seq, entry: nil)
            }
            return actions + finish(item.request.target)
        case .error(let error):
            guard item.isRepeated, Self.isWorthRepeating(error, refusals: item.refusals) else {
                return [.resolve(number, .failure(error))] + finish(item.request.target)
            }
            item.isInFlight = false
            item.refusals += 1
            outbox[number] = item
            var backoff = Backoff(
                base: options.backoffBase, cap: options.backoffCap,
                seed: number &* 0x9E37_79B9 &+ UInt64(item.refusals))
            for _ in 1..<min(item.refusals, 10) { _ = backoff.next() }
            let floor = Duration.milliseconds(Int64(clamping: error.retryAfterMs ?? 0))
            return [.schedule(.retry(number), after: backoff.next(floor: floor))]
        default:
            let error = ServiceError(.internal, "a change was answered by something else")
            return [.resolve(number, .failure(error))] + finish(item.request.target)
        }
    }

    static func isWorthRepeating(_ error: ServiceError, refusals: Int) -> Bool {
        error.isPassing || (error.code == .internal && refusals < internalRefusalsMax)
    }

    /// Fails the changes that have a single try, after their socket was lost.
    mutating func dropSingleTries() -> [Action] {
        let dropped = outbox.filter { !$0.value.isRepeated }.sorted { $0.key < $1.key }
        for (number, item) in dropped {
            let lane = item.request.target
            outbox[number] = nil
            lanes[lane]?.removeAll { $0 == number }
            if lanes[lane]?.isEmpty == true { lanes[lane] = nil }
        }
        return dropped.map { .resolve($0.key, .failure(.connectionLost)) }
    }

    private mutating func finish(_ lane: SendTarget) -> [Action] {
        removeFirst(of: lane)
        return pump(lane)
    }

    private mutating func removeFirst(of lane: SendTarget) {
        if let number = lanes[lane]?.popFirst() { outbox[number] = nil }
        if lanes[lane]?.isEmpty == true { lanes[lane] = nil }
    }
}
