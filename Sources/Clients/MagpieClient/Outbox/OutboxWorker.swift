internal import ChatModel
internal import NIOCore

/// The state of an ``Outbox``, which takes one step at a time.
///
/// The server recognises a repeated change for 30 days only. So a stored change notes the server's
/// time before it is first sent, and the connection refuses to repeat it too long after that. A
/// change made offline is held back without such a time, and can be sent however old it is.
struct OutboxWorker {
    /// No more changes can be enqueued while this many are unanswered.
    static let pendingMax = 65_536

    private struct Pending {
        var record: OutboxRecord
        var call: CheckedContinuation<EntrySequence, any Error>?
    }

    private let user: UserID
    private let store: (any OutboxStore)?
    private let connection: ClientConnection
    private let courier: EncryptingCourier?
    private let steps: AsyncStream<Outbox.Step>.Continuation
    private let deliveries: AsyncStream<ChatDelivery>.Continuation
    private var pending: [String: Pending] = [:]
    /// The keys of the changes that the connection has not been given, in order.
    private var held: ArraySlice<String> = []
    private var lastNumber: UInt64 = 0
    /// Why the client has stopped.
    private var end: ServiceError?

    init(
        user: UserID, store: (any OutboxStore)?, connection: ClientConnection,
        courier: EncryptingCourier?, steps: AsyncStream<Outbox.Step>.Continuation,
        deliveries: AsyncStream<ChatDelivery>.Continuation
    ) {
        self.user = user
        self.store = store
        self.connection = connection
        self.courier = courier
        self.steps = steps
        self.deliveries = deliveries
    }

    /// Takes over what earlier runs left. Records of other users, and damaged ones, stay stored.
    mutating func restore(_ records: [String: [UInt8]]) {
        for (key, bytes) in records.sorted(by: { $0.key < $1.key }) {
            lastNumber = max(lastNumber, OutboxRecordFormat.number(in: key) ?? 0)
            do {
                let record = try OutboxRecordFormat.decode(bytes)
                guard record.user == user else { continue }
                guard record.draft == nil || courier != nil else {
                    let detail =
                        "the record \(key) is from a client with encryption; "
                        + "it stays until one signs in"
                    let error = ChatError(ServiceError(.invalidArgument, field: "outbox", detail))
                    deliveries.yield(ChatDelivery(key: key, record.request, .failure(error)))
                    continue
                }
                pending[key] = Pending(record: record)
                held.append(key)
            } catch {
                let detail =
                    "the record \(key) is damaged or from a later release (\(error)); "
                    + "it stays until you remove it"
                let error = ChatError(ServiceError(.internal, field: "outbox", detail))
                deliveries.yield(ChatDelivery(key: key, nil, .failure(error)))
            }
        }
    }

    mutating func take(_ step: Outbox.Step) async {
        switch step {
        case .add(let request, let draft, let caller):
            do {
                try await add(request, draft, caller)
            } catch {
                caller.fail(error)
            }
        case .connected: await release()
        case .answered(let key, .failure(let error))
        where error.code == ErrorCode.unauthenticated.rawValue:
            // The device was refused, not the change, and the client is about to stop.
            suspend(key, error)
        case .answered(let key, let result): await settle(key, result.map(\.seq))
        case .stopped(let error):
            end = end ?? error
            held = []
            for key in pending.keys.sorted() { suspend(key, ChatError(error)) }
        }
    }

    // MARK: On the way out

    private mutating func add(
        _ request: MessageRequest, _ draft: Draft?, _ caller: Outbox.Caller
    ) async throws {
        if end != nil { throw ServiceError.clientClosed }
        if case .awaitingStore = caller, pending.count >= Self.pendingMax {
            throw ServiceError(
                .rateLimited, field: "outbox",
                "holds \(pending.count) changes; wait for their deliveries")
        }
        lastNumber &+= 1
        let key = OutboxRecordFormat.key(number: lastNumber, cid: request.cid)
        var record = OutboxRecord(user: user, request: request, draft: draft)
        if let store {
            if held.isEmpty { record.triedAtMs = await connection.link()?.serverTimeMs }
            let bytes = try OutboxRecordFormat.encode(record)
            do {
                try await store.save(bytes, key: key)
            } catch {
                try? await store.remove(key: key)
                throw ServiceError(
                    .readOnly, field: "outbox", "the change was not saved or sent: \(error)")
            }
        }
        pending[key] = Pending(record: record)
        switch caller {
        case .awaitingAnswer(let call): pending[key]?.call = call
        case .awaitingStore(let call): call.resume(returning: key)
        }
        if store != nil, record.triedAtMs == nil { held.append(key) } else { submit(key, record) }
    }

    /// Gives the connection the changes that were held back, for as long as it is connected.
    private mutating func release() async {
        while let key = held.first, let link = await connection.link() {
            held.removeFirst()
            guard var record = pending[key]?.record else { continue }
            if record.triedAtMs == nil {
                record.triedAtMs = link.serverTimeMs
                // A full disk must not keep the outbox from emptying. The cid is stored already.
                try? await store?.save(OutboxRecordFormat.encode(record), key: key)
            }
            submit(key, record)
        }
    }

    private func submit(_ key: String, _ record: OutboxRecord) {
        let answer: @Sendable (Result<Sent, any Error>) -> Void = { [steps] result in
            steps.yield(.answered(key: key, result.mapError { ChatError($0) }))
        }
        if let courier { return courier.submit(record, over: connection, answer: answer) }
        connection.submit(record.request, triedAtMs: record.triedAtMs).whenComplete(answer)
    }

    // MARK: Outcomes

    private mutating func settle(_ key: String, _ result: Result<EntrySequence, ChatError>) async {
        guard let item = pending.removeValue(forKey: key) else { return }
        // A record that stays is repeated after the next start, and gets the same answer.
        try? await store?.remove(key: key)
        report(key, item, result)
    }

    /// Gives a change up for this run. With a store it has no outcome yet.
    private mutating func suspend(_ key: String, _ error: ChatError) {
        guard let item = pending.removeValue(forKey: key) else { return }
        guard store != nil else { return report(key, item, .failure(error)) }
        let detail = error.detail + "; the change stays in the outbox for the next sign-in"
        item.call?.resume(throwing: ChatError(code: error.code, detail: detail))
    }

    private func report(
        _ key: String, _ item: Pending, _ result: Result<EntrySequence, ChatError>
    ) {
        if let call = item.call { return call.resume(with: result) }
        deliveries.yield(ChatDelivery(key: key, item.record.request, result))
    }
}
