internal import ChatModel
internal import NIOCore
internal import Platform
internal import WireProtocol

/// Takes each HTTP call to a node that works.
///
/// A call goes to the node that answered last, and then to the others in turn. A request that may
/// have reached a server is sent again only if it ``HTTPCall/isRepeatable``. Any other request
/// waits until its node has answered a probe, so that it is not wasted on a frozen one.
///
/// A frozen node accepts connections and says nothing, like a healthy node that works on a slow
/// call. A timeout cannot tell them apart, so a call that makes no progress has its node probed.
actor NodeRouter: HTTPCaller {
    /// A call tries all addresses at most this often.
    private static let roundsMax = 6
    /// The time for a probe after the first round, in case the line is just very slow.
    private static let longPatience = Duration.seconds(15)

    /// How a try at one address ended.
    private enum Outcome {
        /// The caller gets this result.
        case final(Result<HTTPReply, any Error>)
        /// Something is there, but cannot serve the call now.
        case troubled(ServiceError)
        /// Nothing answers there.
        case absent(ServiceError)
    }

    /// Files have connections of their own, so that they hold up no other call.
    private struct Pool: Hashable {
        let address: ServerAddress
        let isForFiles: Bool
    }

    private let trust: ServerTrust
    private let patience: Duration
    private let loop: any EventLoop
    private let random: any RandomSource
    private let onMove: @Sendable () -> Void
    private var pools: [Pool: HTTPClient] = [:]
    private var probes: [ServerAddress: Task<Result<HTTPReply, any Error>, Never>] = [:]
    private var isClosed = false
    private(set) var addresses: [ServerAddress]
    /// The address that calls try first.
    private(set) var current: ServerAddress

    /// A node has `patience` to answer a probe. `onMove` is called when a call had to change nodes.
    init(
        _ addresses: [ServerAddress], trust: ServerTrust, patience: Duration,
        on loop: any EventLoop, random: any RandomSource, onMove: @escaping @Sendable () -> Void
    ) {
        precondition(!addresses.isEmpty, "a client needs a server's address")
        self.addresses = addresses
        current = addresses[0]
        self.trust = trust
        self.patience = patience
        self.loop = loop
        self.random = random
        self.onMove = onMove
    }

    func use(_ addresses: [ServerAddress]) {
        self.addresses = addresses
        if !addresses.contains(current) { current = addresses[0] }
        for pool in pools.keys where !addresses.contains(pool.address) {
            _ = pools.removeValue(forKey: pool)?.close()
        }
    }

    /// Lets calls try this address first.
    func prefer(_ address: ServerAddress) {
        if addresses.contains(address) { current = address }
    }

    /// Closes the idle connections, and ends the repetition of calls.
    func close() async {
        isClosed = true
        for client in pools.values { try? await client.close().get() }
    }

    // MARK: Calls

    func call(_ call: HTTPCall) async throws -> HTTPReply {
        var backoff = Backoff(cap: .seconds(4), jitter: 0.5, seed: random.word())
        var failure = ServiceError(.unavailable, "no node answers")
        for round in 1...Self.roundsMax {
            let first = current
            var trouble: ServiceError?
            for address in ([first] + addresses).withoutRepeats {
                switch await attempt(call, at: address, round == 1 ? patience : Self.longPatience) {
                case .final(let result):
                    let reply = try result.get()
                    if address != first, current == first {
                        prefer(address)
                        onMove()
                    }
                    return reply
                case .troubled(let error): trouble = error
                case .absent(let error): failure = error
                }
            }
            failure = trouble ?? failure
            // Two rounds without a sign of life mean that the client is offline.
            guard trouble != nil || round == 1, round < Self.roundsMax, !isClosed else { break }
            let asked = Duration.milliseconds(min(trouble?.retryAfterMs ?? 0, 2_000))
            guard await loop.pause(backoff.next(floor: asked)) else { break }
        }
        throw failure
    }

    private func attempt(
        _ call: HTTPCall, at address: ServerAddress, _ patience: Duration
    ) async -> Outcome {
        let hasChoice = addresses.count > 1
        if hasChoice, !call.isRepeatable {
            switch await probe(address, patience) {
            case .success(let reply): if let error = reply.trouble { return .troubled(error) }
            case .failure(let error): return .absent(ServiceError(failing: address, error))
            }
        }
        let attempt = client(Pool(address: address, isForFiles: call.isTransfer)).begin(call)
        let watcher = hasChoice ? Task { await watch(attempt, at: address, patience) } : nil
        defer { watcher?.cancel() }
        do {
            let reply = try await withTaskCancellationHandler {
                try await attempt.promise.futureResult.get()
            } onCancel: {
                if call.isTransfer { attempt.abandon("the task was cancelled") }
            }
            guard call.isRepeatable, let error = reply.trouble else {
                return .final(.success(reply))
            }
            return .troubled(error)
        } catch {
            let isNetwork = (error as? ServiceError)?.code == .unavailable
            guard isNetwork, !Task.isCancelled, call.isRepeatable || !attempt.hasLeft else {
                return .final(.failure(error))
            }
            let failure = ServiceError(failing: address, error)
            return attempt.hasLeft && !attempt.isAbandoned ? .troubled(failure) : .absent(failure)
        }
    }

    private func client(_ pool: Pool) -> HTTPClient {
        if let client = pools[pool] { return client }
        let client = HTTPClient(pool.address, trust: trust, on: loop, connectionsMax: 4)
        if isClosed { _ = client.close() }
        pools[pool] = client
        return client
    }

    // MARK: Probes

    /// Abandons the attempt when it stands still and its node ignores a probe.
    private func watch(_ attempt: HTTPAttempt, at address: ServerAddress, _ patience: Duration)
        async
    {
        var seen = attempt.progress
        while await loop.pause(Watchdog.interval) {
            if attempt.progress == seen, case .failure = await probe(address, patience),
                attempt.progress == seen
            {
                return attempt.abandon()
            }
            seen = attempt.progress
        }
    }

    /// Whether a Magpie node that is ready answers at the address. The probe carries no token.
    func isReady(_ address: ServerAddress) async -> Bool {
        guard let reply = try? await probe(address, patience).get() else { return false }
        return reply.status == 200 && reply.body.starts(with: "ready".utf8)
    }

    /// Calls that wait for the same node share one probe.
    private func probe(
        _ address: ServerAddress, _ patience: Duration
    ) async -> Result<HTTPReply, any Error> {
        if let running = probes[address] { return await running.value }
        let task = Task {
            defer { probes[address] = nil }
            return await ask(HTTPCall("GET", "/readyz"), at: address, within: patience)
        }
        probes[address] = task
        return await task.value
    }

    /// Makes one try at any address, on a new connection.
    func ask(
        _ call: HTTPCall, at address: ServerAddress, within time: Duration
    ) async -> Result<HTTPReply, any Error> {
        let client = HTTPClient(address, trust: trust, on: loop, connectionsMax: 1)
        let attempt = client.begin(call)
        let limit = loop.scheduleTask(in: TimeAmount(time)) { attempt.abandon() }
        defer {
            limit.cancel()
            _ = client.close()
        }
        do {
            return .success(try await attempt.promise.futureResult.get())
        } catch {
            return .failure(error)
        }
    }
}

extension HTTPReply {
    /// The error of a node or proxy that cannot serve now, where another node or a later try may.
    fileprivate var trouble: ServiceError? {
        (502...504).contains(status) ? ProblemCodec.decode(status: status, body) : nil
    }
}

extension ServiceError {
    /// A failure of the network, with the address at which it happened.
    fileprivate init(failing address: ServerAddress, _ error: any Error) {
        self.init(.unavailable, "\(address): \((error as? ServiceError)?.detail ?? "\(error)")")
    }
}
