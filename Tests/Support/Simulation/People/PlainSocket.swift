import ChatModel
import Platform

/// A socket that stays open for as long as its node lets it. It neither resumes nor reconnects.
// Confined to the thread that steps the scheduler.
final class PlainSocket: @unchecked Sendable {
    private let world: SimulatedWorld
    private let host: SocketHost
    private var slot: UInt64 = 0
    private var lastArrival: UInt64 = 0
    private var isClosed = false
    let member: SimulatedMember
    let relay: SimulatedRelay?

    /// Nil if the member has no process.
    init?(
        to member: SimulatedMember, through relay: SimulatedRelay? = nil, token: String,
        received: @escaping @Sendable (ServerFrame) -> Void
    ) {
        guard let host = relay?.host ?? member.host else { return nil }
        world = member.world
        self.member = member
        self.relay = relay
        self.host = host
        let way = ClientWay(world: world) { frame, _ in
            received(frame)
        } closed: { [weak self] in
            self?.isClosed = true
        }
        host.lane.submit { [self] in slot = host.accept(way) }
        transmit(.auth(.token(token), resume: nil))
        keepAlive()
    }

    var isOpen: Bool { !isClosed && (relay?.host ?? member.host) === host }

    func transmit(_ body: ClientFrameBody?) {
        let frame = ClientFrame(id: body == nil ? nil : "request", body: body)
        lastArrival = world.arrival(after: lastArrival)
        world.at(nanoseconds: lastArrival) { [self] in
            host.lane.submit { [self] in host.received(frame, slot: slot) }
        }
    }

    func close() {
        isClosed = true
        host.lane.submit { [self] in host.lost(slot: slot, isClean: true) }
    }

    /// Empty frames: a ping would make the node look at the account.
    private func keepAlive() {
        world.later(ms: 15_000) { [self] in
            guard isOpen else { return }
            transmit(nil)
            keepAlive()
        }
    }
}
