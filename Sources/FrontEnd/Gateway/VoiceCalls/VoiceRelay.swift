import ChatModel
import NIOCore
import Session
import Synchronization
import TURN

/// Relays the media of calls: gives a `TURNServer` the packets of all ports, sends what it says,
/// and asks the node who may stay. Any thread may call it; nothing is sent under its lock.
final class VoiceRelay: Sendable {
    /// How packets get to a client.
    enum Way: Sendable {
        case datagram(DatagramSocket, DatagramSocket.Path)
        case stream(MediaOutlet)
    }

    // The mutex protects the server, which keeps none of the packets that it is shown.
    private struct State: @unchecked Sendable {
        let server: TURNServer
        /// Those of connections, and of the UDP clients that have an allocation.
        var ways: [TURNClient: Way] = [:]
        var lastStream: UInt64 = 0
        /// A check of the seats is scheduled.
        var isWatching = false
    }

    private static let checkInterval: TimeAmount = .seconds(2)

    let node: any VoiceCallPort
    let accounts: @Sendable (_ username: String) -> TURNAccount?
    private let loop: any EventLoop
    private let state: Mutex<State>
    private let dropped = Atomic<Int>(0)

    /// `loop` carries the timer, which runs only while there are allocations.
    init(_ node: any VoiceCallPort, host: any EdgeHost, loop: any EventLoop) {
        (self.node, self.loop) = (node, loop)
        let secret = (0..<32).map { _ in UInt8(truncatingIfNeeded: host.randomSeed()) }
        accounts = { username in
            guard let (seat, expiresMs) = CallSeat.parse(username: username) else { return nil }
            let room =
                seat.isTest ? "\(seat.user):\(seat.device)" : "\(seat.conversation):\(seat.seq)"
            return TURNAccount(
                password: node.password(for: username), room: room, owner: "\(seat.user)",
                isExpired: expiresMs <= host.wallMilliseconds())
        }
        state = Mutex(State(server: TURNServer(secret: secret, accounts: accounts)))
    }

    private static var nowMs: UInt64 { NIODeadline.now().uptimeNanoseconds / 1_000_000 }

    var figures: VoiceRelayFigures {
        state.withLock { state in
            let counters = state.server.counters
            return VoiceRelayFigures(
                calls: state.server.roomCount, allocations: state.server.allocationCount,
                packets: counters.relayedPackets, bytes: counters.relayedBytes,
                dropped: counters.limitedPackets + dropped.load(ordering: .relaxed),
                refused: counters.refusedRequests + counters.malformedPackets)
        }
    }

    // MARK: Connections

    func open(_ outlet: MediaOutlet) -> TURNClient {
        state.withLock { state in
            state.lastStream += 1
            state.ways[.stream(state.lastStream)] = .stream(outlet)
            return .stream(state.lastStream)
        }
    }

    func isAllocated(_ client: TURNClient) -> Bool {
        state.withLock { $0.server.isAllocated(client) }
    }

    func remove(_ client: TURNClient) {
        state.withLock { state in
            state.server.remove(client)
            state.ways[client] = nil
        }
    }

    /// Ends all allocations and connections.
    func stop() { end(state.withLock { Array($0.ways.keys) }) }

    private func end(_ clients: [TURNClient]) {
        for client in clients {
            if case .stream(let outlet) = state.withLock({ $0.ways[client] }) { outlet.close() }
            remove(client)
        }
    }

    // MARK: Packets

    /// Takes one packet, which has come by `way`. False if it is malformed.
    @discardableResult
    func receive(_ packet: UnsafeRawBufferPointer, from client: TURNClient, by way: Way) -> Bool {
        let nowMs = Self.nowMs
        let (step, receiver) = state.withLock { state -> (TURNServer.Step, Way?) in
            let step = state.server.receive(packet, from: client, nowMs: nowMs)
            if case .relay(let relayed) = step { return (step, state.ways[relayed.receiver]) }
            if case .ask = step { state.ways[client] = way }
            return (step, nil)
        }
        switch step {
        case .nothing: break
        case .malformed: return false
        case .answer(let bytes): send(bytes, by: way)
        case .ask(let username):
            check([username])
            watch()
        case .relay(let relayed):
            guard let receiver else { break }
            send(relayed.byteCount, by: receiver) { relayed.write(from: packet, to: $0) }
        }
        return true
    }

    func send(_ bytes: [UInt8], by way: Way) {
        send(bytes.count, by: way) { $0.copyBytes(from: bytes) }
    }

    private func send(_ count: Int, by way: Way, _ fill: (UnsafeMutableRawBufferPointer) -> Void) {
        let isSent =
            switch way {
            case .stream(let outlet): outlet.send(count, fill)
            case .datagram(let socket, let path):
                withUnsafeTemporaryAllocation(byteCount: count, alignment: 8) { bytes in
                    fill(bytes)
                    return socket.send(UnsafeRawBufferPointer(bytes), along: path)
                }
            }
        if !isSent { dropped.add(1, ordering: .relaxed) }
    }

    // MARK: Seats

    private func watch() {
        guard !state.withLock({ exchange(&$0.isWatching, with: true) }) else { return }
        loop.scheduleTask(in: Self.checkInterval) { [self] in
            let (expired, usernames) = state.withLock { state in
                state.isWatching = false
                let expired = state.server.expire(nowMs: Self.nowMs)
                // A client by UDP has no connection whose end would remove its way.
                let server = state.server
                state.ways = state.ways.filter { client, way in
                    if case .datagram = way { server.hasAllocation(client) } else { true }
                }
                return (expired, server.usernames)
            }
            end(expired.filter { if case .stream = $0 { true } else { false } })
            guard !usernames.isEmpty else { return }
            check(usernames)
            watch()
        }
    }

    /// Grants what waits for seats that are allowed, and ends the others. Without an answer
    /// everything stays as it is until the next check.
    private func check(_ usernames: [String]) {
        let seats = usernames.compactMap { name in
            CallSeat.parse(username: name).map { (username: name, seat: $0.seat) }
        }
        // A shard without a quorum fails a whole question, so each conversation has its own.
        for seats in Dictionary(grouping: seats, by: \.seat.conversation).values {
            node.allowed(among: Array(Set(seats.map(\.seat)))) { [self] result in
                guard case .success(let allowed) = result else { return }
                for (name, seat) in seats { settle(name, isAllowed: allowed.contains(seat)) }
            }
        }
    }

    private func settle(_ username: String, isAllowed: Bool) {
        let (answers, closed) = state.withLock { state in
            let (answers, closed) =
                isAllowed
                ? (state.server.confirm(username, nowMs: Self.nowMs), [])
                : state.server.close(username)
            let ways = state.ways
            return (answers.map { ($0.bytes, ways[$0.client]) }, closed.compactMap { ways[$0] })
        }
        for case (let bytes, let way?) in answers { send(bytes, by: way) }
        for case .stream(let outlet) in closed { outlet.close() }
    }
}

/// What the relay of calls holds, and what it has done since the start.
package struct VoiceRelayFigures: Equatable, Sendable {
    package var calls: Int = 0
    package var allocations: Int = 0
    package var packets: Int = 0
    package var bytes: Int = 0
    /// Packets beyond a rate, or for a receiver that does not keep up.
    package var dropped: Int = 0
    /// Refused requests and malformed packets.
    package var refused: Int = 0
}
