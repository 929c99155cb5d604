import ChatModel
import FanOut
import Platform
import Session

/// The sockets of one simulated process: it does for session machines what the gateway does, with
/// frames as values instead of bytes.
// Confined to the thread that steps the scheduler.
final class SocketHost: DeliveryLoop, @unchecked Sendable {
    private let node: any SocketPort
    private let clock: MachineClock
    /// Stands for the gateway's event loop.
    let lane: any Lane
    private var sockets: [UInt64: ServerSocket] = [:]
    private var nextSlot: UInt64 = 1
    private var batchCount = 0

    init(node: any SocketPort, machine: SimulatedMachine, clock: MachineClock) {
        self.node = node
        self.clock = clock
        lane = machine.lane("sockets")
    }

    /// A client's socket reaches the process.
    func accept(_ client: ClientWay) -> UInt64 {
        let slot = nextSlot
        nextSlot += 1
        let socket = ServerSocket(host: self, slot: slot, node: node, clock: clock, client: client)
        sockets[slot] = socket
        socket.open()
        return slot
    }

    /// A frame of a client arrives.
    func received(_ frame: ClientFrame, slot: UInt64) {
        sockets[slot]?.received(frame)
    }

    /// A client's socket is gone.
    func lost(slot: UInt64, isClean: Bool) {
        sockets.removeValue(forKey: slot)?.lost(isClean: isClean)
    }

    func removed(slot: UInt64) { sockets[slot] = nil }

    func socket(_ slot: UInt64) -> ServerSocket? { sockets[slot] }

    func deliver(_ batch: [Delivery]) {
        lane.submit { [self] in
            // As an event loop with a full inbox does, now and then.
            batchCount += 1
            guard batchCount % 97 != 0 || batch.contains(where: { $0.event.frameCount == 0 })
            else {
                let missed = SharedEvent(.missed)
                for slot in sockets.keys.sorted() { sockets[slot]?.delivered(missed) }
                return
            }
            for delivery in batch {
                for slot in delivery.slots { sockets[slot]?.delivered(delivery.event) }
            }
        }
    }

    /// The process stops or dies: its clients lose their sockets.
    func close() {
        for slot in sockets.keys.sorted() { sockets[slot]?.close() }
        sockets = [:]
    }
}

/// The server's end of one socket.
// Confined to the thread that steps the scheduler.
final class ServerSocket: @unchecked Sendable {
    private unowned let host: SocketHost
    private let slot: UInt64
    private let clock: MachineClock
    private let node: any SocketPort
    private let endpoint: SessionEndpoint
    private let client: ClientWay
    private var machine: SessionMachine
    private var armedMs: Milliseconds?
    private var isOver = false

    init(
        host: SocketHost, slot: UInt64, node: any SocketPort, clock: MachineClock, client: ClientWay
    ) {
        self.host = host
        self.slot = slot
        self.clock = clock
        self.client = client
        self.node = node
        endpoint = SessionEndpoint(loop: host, slot: slot)
        machine = SessionMachine(facts: node.facts)
    }

    func open() { perform(machine.opened(at: moment)) }

    func received(_ frame: ClientFrame) { perform(machine.received(frame, at: moment)) }

    func delivered(_ event: SharedEvent) { perform(machine.delivered(event, at: moment)) }

    func lost(isClean: Bool) { perform(machine.peerClosed(isClean: isClean, at: moment)) }

    func close() {
        isOver = true
        client.close()
    }

    private var moment: SessionMoment {
        let now = clock.monotonicNanoseconds() / 1_000_000
        return SessionMoment(
            nowMs: now, wallMs: clock.wallMilliseconds(), unsentBytes: 0, progressMs: now)
    }

    private func perform(_ actions: [SessionAction]) {
        for action in actions where !isOver {
            switch action {
            case .send(let frame, let id): client.send(frame, id)
            case .sendShared(let event): for frame in event.body.frames { client.send(frame, nil) }
            case .ask(let question, let token):
                let (host, slot) = (host, slot)
                node.ask(question, from: endpoint) { answer in
                    host.lane.submit { host.socket(slot)?.answered(token, answer) }
                }
            case .tell(let notice): node.tell(notice, from: endpoint)
            case .close:
                close()
                host.removed(slot: slot)
            }
        }
        arm()
    }

    private func answered(_ token: QuestionToken, _ answer: SessionAnswer) {
        if !isOver { perform(machine.answered(token, answer, at: moment)) }
    }

    private func arm() {
        guard !isOver, let deadlineMs = machine.deadlineMs else { return }
        if let armedMs, armedMs <= deadlineMs { return }
        armedMs = deadlineMs
        let nowMs = clock.monotonicNanoseconds() / 1_000_000
        let waitMs = max(1, deadlineMs - min(deadlineMs, nowMs))
        let (host, slot) = (host, slot)
        host.lane.submit(after: .milliseconds(Int64(clamping: waitMs))) {
            host.socket(slot)?.wake()
        }
    }

    private func wake() {
        armedMs = nil
        perform(machine.tick(at: moment))
    }
}
