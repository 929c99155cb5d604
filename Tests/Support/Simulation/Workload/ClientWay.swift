import ChatModel

/// The server's way to one socket of a client; frames keep their order.
// Confined to the thread that steps the scheduler.
final class ClientWay: @unchecked Sendable {
    private let world: SimulatedWorld
    private let received: @Sendable (ServerFrame, _ id: String?) -> Void
    private let closed: @Sendable () -> Void
    private var lastArrival: UInt64 = 0

    init(
        world: SimulatedWorld, received: @escaping @Sendable (ServerFrame, String?) -> Void,
        closed: @escaping @Sendable () -> Void
    ) {
        self.world = world
        self.received = received
        self.closed = closed
    }

    func send(_ frame: ServerFrame, _ id: String?) {
        later { [self] in received(frame, id) }
    }

    func close() { later(closed) }

    private func later(_ job: @escaping @Sendable () -> Void) {
        lastArrival = world.arrival(after: lastArrival)
        world.at(nanoseconds: lastArrival, job)
    }
}
