internal import ChatModel
internal import NIOCore
internal import Platform

/// Makes the ``ChatEvent``s of a client with encryption. An entry may have to wait for its keys,
/// and what comes after it waits too, so that events stay in order.
struct DecryptingListener: Sendable {
    private let waiting: AsyncStream<ClientEvent>.Continuation
    private let task: Task<Void, Never>

    /// Finishes `events` after ``close()``.
    init(
        _ encryption: any ClientEncryption, events: AsyncStream<ChatEvent>.Continuation,
        on loop: any EventLoop, seed: UInt64
    ) {
        let (stream, waiting) = AsyncStream.makeStream(
            of: ClientEvent.self, bufferingPolicy: .bufferingOldest(ChatClient.eventsMax))
        self.waiting = waiting
        task = Task {
            var hasHole = false
            for await event in stream {
                guard case .entry(let entry) = event else {
                    if let event = ChatEvent(event) { events.yield(event) }
                    continue
                }
                guard !hasHole, let read = await Self.read(entry, encryption, loop, seed) else {
                    hasHole = true
                    continue
                }
                for event in read { events.yield(event) }
            }
            events.finish()
        }
    }

    /// Returns nil if the client was closed while the keys could not be loaded.
    private static func read(
        _ entry: Entry, _ encryption: any ClientEncryption, _ loop: any EventLoop, _ seed: UInt64
    ) async -> [ChatEvent]? {
        var backoff = Backoff(cap: .seconds(4), seed: seed)
        while true {
            do {
                return try await encryption.read([entry]).compactMap { ChatEvent($0) }
            } catch let error as ServiceError where error.isPassing {
                guard await loop.pause(backoff.next()) else { return nil }
            } catch {
                return [.changed(by: entry)]
            }
        }
    }

    /// Takes the events of the connection.
    func hear(_ event: ClientEvent) { waiting.yield(event) }

    /// Delivers what needs no more waiting, and ends the events.
    func close() {
        waiting.finish()
        task.cancel()
    }
}
