internal import ChatModel
internal import NIOCore
internal import Platform
internal import Synchronization

/// Takes the changes of a client with encryption from the outbox to the connection.
///
/// The connection would repeat the bytes that it was given. By then they may be under a key that a
/// removed member has, or plain in a conversation that has become encrypted. So it gets each change
/// for a single try, and the repetition happens here, where every try is prepared anew.
final class EncryptingCourier: Sendable {
    /// Other members may renew at the same moment, but not this often in a row.
    private static let preparationsMax = 16

    private struct State {
        /// The last change of each conversation that has one. A change waits for the one before.
        var lanes: [SendTarget: (number: UInt64, task: Task<Void, Never>)] = [:]
        var lastNumber: UInt64 = 0
        var isConnected = false
        var end: ServiceError?
        var waiting: [CheckedContinuation<Void, Never>] = []
    }

    private let encryption: any ClientEncryption
    private let loop: any EventLoop
    private let state = Mutex(State())

    init(_ encryption: any ClientEncryption, on loop: any EventLoop) {
        self.encryption = encryption
        self.loop = loop
    }

    /// Takes the events of the connection.
    func hear(_ event: ClientEvent) {
        let woken: [CheckedContinuation<Void, Never>] = state.withLock { state in
            switch event {
            case .connected: state.isConnected = true
            case .stopped(let error): state.end = state.end ?? error
            case .tokenExpired: state.end = state.end ?? .tokenExpired
            case .disconnected:
                state.isConnected = false
                return []
            default: return []
            }
            defer { state.waiting = [] }
            return state.waiting
        }
        for call in woken { call.resume() }
    }

    /// Repeats a change until it is answered, after all earlier ones of its conversation.
    func submit(
        _ record: OutboxRecord, over connection: ClientConnection,
        answer: @escaping @Sendable (Result<Sent, any Error>) -> Void
    ) {
        let lane = record.request.target
        state.withLock { state in
            state.lastNumber += 1
            let (number, earlier) = (state.lastNumber, state.lanes[lane]?.task)
            let task = Task {
                await earlier?.value
                do {
                    answer(.success(try await deliver(record, connection)))
                } catch {
                    answer(.failure(error))
                }
                self.state.withLock { if $0.lanes[lane]?.number == number { $0.lanes[lane] = nil } }
            }
            state.lanes[lane] = (number, task)
        }
    }

    private func deliver(_ first: OutboxRecord, _ connection: ClientConnection) async throws -> Sent
    {
        var (record, refusals, preparations) = (first, 0, 0)
        var backoff = Backoff(cap: .seconds(4), seed: record.request.cid.low)
        while true {
            try await awaitConnection()
            do {
                if let sent = try await attempt(&record, connection) { return sent }
                preparations += 1
                guard preparations < Self.preparationsMax else {
                    throw ServiceError(
                        .staleKeyEpoch, "the server takes no key epoch of this device")
                }
                if preparations > 1 { await loop.pause(backoff.next()) }
            } catch let error as ServiceError {
                guard ClientCore.isWorthRepeating(error, refusals: refusals) else { throw error }
                if error.code == .internal { refusals += 1 }
                // A new connection is reason enough for the next try.
                guard state.withLock({ $0.isConnected }) else { continue }
                let asked = Duration.milliseconds(min(error.retryAfterMs ?? 0, 600_000))
                await loop.pause(backoff.next(floor: asked))
            }
        }
    }

    /// One try. Returns nil if the change must be prepared again.
    private func attempt(
        _ record: inout OutboxRecord, _ connection: ClientConnection
    ) async throws -> Sent? {
        let request: MessageRequest
        do {
            request = try await prepare(&record)
        } catch {
            if (error as? ServiceError)?.isPassing == true { throw error }
            guard let sent = try await earlierAnswer(to: record, connection) else { throw error }
            return sent
        }
        if record.triedAtMs == nil {
            guard let link = await connection.link() else { throw ServiceError.notConnected }
            record.triedAtMs = link.serverTimeMs
        }
        do {
            return try await connection.submit(
                request, triedAtMs: record.triedAtMs, isRepeated: false
            ).get()
        } catch let error as ServiceError {
            guard try await encryption.isWorthPreparingAgain(request, after: error) else {
                throw error
            }
            return nil
        }
    }

    private func prepare(_ record: inout OutboxRecord) async throws -> MessageRequest {
        guard let content = record.request.change.content else { return record.request }
        // A client without encryption may have left the record.
        var draft =
            record.draft
            ?? Draft(
                writtenMs: LinuxClock().wallMilliseconds(),
                files: content.media.map { ChatFile(reference: $0) })
        defer { record.draft = draft }
        return try await encryption.prepare(record.request, &draft)
    }

    /// Asks whether a change that cannot be encrypted now stands from a try whose answer was lost.
    /// If it were reported as failed, the program would send it a second time. The server looks for
    /// the cid first, and otherwise refuses these bytes, which name no key epoch.
    private func earlierAnswer(
        to record: OutboxRecord, _ connection: ClientConnection
    ) async throws -> Sent? {
        guard let triedAtMs = record.triedAtMs else { return nil }
        let zeros = [UInt8](repeating: 0, count: EncryptedMessage.byteCounts.lowerBound - 1)
        var probe = record.request
        probe.change = probe.change.with(
            MessageContent(text: "", encrypted: [EncryptedMessage.version] + zeros))
        do {
            let sent = try await connection.submit(probe, triedAtMs: triedAtMs, isRepeated: false)
                .get()
            return sent.isDuplicate ? sent : nil
        } catch let error as ServiceError where !error.isPassing {
            return nil
        }
    }

    private func awaitConnection() async throws {
        await withCheckedContinuation { call in
            let isReady = state.withLock { state in
                if state.isConnected || state.end != nil { return true }
                state.waiting.append(call)
                return false
            }
            if isReady { call.resume() }
        }
        if let end = state.withLock({ $0.end }) { throw ChatError(end) }
    }
}
