import Bytes

/// A server of STUN (RFC 8489) and TURN (RFC 8656) that relays only between its own clients.
///
/// It does no I/O and is not thread-safe. Times come from a clock that never goes back. Relayed
/// addresses are made up, so nothing that a client writes can name a destination: every output is
/// for the packet's sender, or for a client that has an allocation in the sender's room.
package final class TURNServer {
    /// What to do about a packet.
    package enum Step: Sendable {
        case nothing
        /// Drop a datagram, and close a connection.
        case malformed
        /// Send this to the packet's sender.
        case answer([UInt8])
        case relay(RelayedPacket)
        /// An allocation waits for ``confirm(_:nowMs:)`` or ``close(_:)`` of this username.
        case ask(username: String)
    }

    /// An answer to a request that has waited.
    package struct Answer: Sendable {
        package let client: TURNClient
        package let bytes: [UInt8]
    }

    private typealias Failure = STUNWriter.Failure

    package private(set) var counters = TURNCounters()
    private let limits: TURNLimits
    private let challenge: Challenge
    private let accounts: (String) -> TURNAccount?
    private var allocations: [TURNClient: Allocation] = [:]
    private var byUsername: [String: [Allocation]] = [:]
    private var rooms: [String: Allocation.Room] = [:]
    private var owners: [String: Allocation.Owner] = [:]
    private var lastPort: UInt16 = 0
    private var bytes = Budget()
    /// Clients without an allocation share these by a hash, so forged senders take no memory. The
    /// second half is for connections, which a flood of datagrams must not keep out.
    private var strangers = [Budget](repeating: Budget(), count: 512)

    /// - Parameters:
    ///   - secret: Random bytes for the nonces, which no other server needs to know.
    ///   - accounts: Looks up a username that nobody has verified yet. It must be cheap.
    package init(
        secret: [UInt8], limits: TURNLimits = TURNLimits(),
        accounts: @escaping (_ username: String) -> TURNAccount?
    ) {
        precondition(limits.allocations <= 0x4000 && limits.channels > 0, "the limits can be met")
        (challenge, self.limits, self.accounts) = (Challenge(secret: secret), limits, accounts)
    }

    package var allocationCount: Int { allocations.count }
    package var roomCount: Int { rooms.count }
    /// Those that have an allocation, or wait for one.
    package var usernames: [String] { Array(byUsername.keys) }

    /// Whether the client has a confirmed allocation. A connection without one should not last.
    package func isAllocated(_ client: TURNClient) -> Bool {
        allocations[client]?.isConfirmed ?? false
    }

    /// Whether the client has an allocation, or waits for one.
    package func hasAllocation(_ client: TURNClient) -> Bool { allocations[client] != nil }

    /// Takes a datagram, or one packet of a connection as ``TURNFraming`` has found it.
    package func receive(
        _ packet: UnsafeRawBufferPointer, from client: TURNClient, nowMs: UInt64
    ) -> Step {
        if packet.count >= 4, packet[0] & 0xC0 == 0x40 {
            let end = 4 + Int(packet.number(UInt16.self, at: 2))
            guard end <= min(packet.count, TURNFraming.maxPacketBytes) else { return malformed() }
            let (number, sender) = (packet.number(UInt16.self, at: 0), allocations[client])
            let channel = sender?.channels.first { $0.number == number && nowMs < $0.untilMs }
            return relay(4..<end, from: sender, toPort: channel?.peerPort, nowMs: nowMs)
        }
        guard let message = STUNMessage(packet) else { return malformed() }
        if message.isRequest { return answer(message, from: client, nowMs: nowMs) }
        guard message.kind == .send else { return .nothing }
        guard let peer = message.address(.peerAddress), let data = message.range(of: .data)
        else { return malformed() }
        let port = peer.isRelayed && message.unknownAttributes.isEmpty ? peer.port : nil
        return relay(data, from: allocations[client], toPort: port, nowMs: nowMs)
    }

    /// Grants the allocations of a username that wait.
    package func confirm(_ username: String, nowMs: UInt64) -> [Answer] {
        byUsername[username, default: []].filter { !$0.isConfirmed }.map {
            $0.isConfirmed = true
            $0.refresh(nowMs: nowMs)
            counters.grantedAllocations += 1
            return Answer(client: $0.client, bytes: $0.grant)
        }
    }

    /// Ends all allocations of a username. Send the refusals, then close the clients' connections.
    package func close(_ username: String) -> (refusals: [Answer], clients: [TURNClient]) {
        let closed = byUsername[username, default: []]
        let refusals = closed.filter { !$0.isConfirmed }.map {
            Answer(client: $0.client, bytes: refuse($0.answer, .forbidden, key: $0.key))
        }
        for allocation in closed { remove(allocation.client) }
        return (refusals, closed.map(\.client))
    }

    /// Ends the allocations that were not refreshed, and returns their clients. Call it every few
    /// seconds.
    package func expire(nowMs: UInt64) -> [TURNClient] {
        let expired = allocations.values.filter { $0.untilMs <= nowMs }.map(\.client)
        for client in expired { remove(client) }
        return expired
    }

    /// Ends the client's allocation, as when its connection has closed.
    package func remove(_ client: TURNClient) {
        guard let allocation = allocations.removeValue(forKey: client) else { return }
        let (room, username) = (allocation.room, allocation.username)
        allocation.owner.allocations -= 1
        if allocation.owner.allocations == 0 { owners[allocation.owner.name] = nil }
        room.members[allocation.port] = nil
        if room.members.isEmpty { rooms[room.name] = nil }
        byUsername[username]?.removeAll { $0 === allocation }
        if byUsername[username]?.isEmpty == true { byUsername[username] = nil }
    }

    // MARK: Data

    private func malformed() -> Step {
        counters.malformedPackets += 1
        return .malformed
    }

    private func limited() -> Step {
        counters.limitedPackets += 1
        return .nothing
    }

    private func relay(
        _ payload: Range<Int>, from sender: Allocation?, toPort port: UInt16?, nowMs: UInt64
    ) -> Step {
        guard let sender, let port, let receiver = sender.room.members[port],
            payload.count <= RelayedPacket.maxPayloadBytes,
            nowMs < min(sender.permittedUntilMs, receiver.permittedUntilMs)
        else {
            counters.undeliverablePackets += 1
            return .nothing
        }
        // A small packet takes as much work as a large one.
        let cost = max(payload.count, 256)
        guard sender.owner.bytes.take(cost, perSecond: limits.bytesPerSecondPerOwner, nowMs: nowMs),
            bytes.take(cost, perSecond: limits.bytesPerSecond, nowMs: nowMs)
        else { return limited() }
        counters.relayedPackets += 1
        counters.relayedBytes += payload.count
        receiver.receivedPackets += 1
        let channel = receiver.channels.first { $0.peerPort == sender.port && nowMs < $0.untilMs }
        let header: RelayedPacket.Header =
            channel.map { .channel($0.number) }
            ?? .indication(fromPort: sender.port, number: receiver.receivedPackets)
        return .relay(RelayedPacket(receiver: receiver.client, payload: payload, header: header))
    }

    // MARK: Requests

    private func admits(_ client: TURNClient, nowMs: UInt64) -> Bool {
        let rate = limits.requestsPerSecond
        if let known = allocations[client] {
            return known.requests.take(1, perSecond: rate, nowMs: nowMs)
        }
        let slot =
            switch client {
            case .stream(let number): 256 + Int(number % 256)
            // One subscriber has a whole /64 of IPv6.
            case .udp(let address):
                KeyedHash.of(address.high, UInt64(address.ipv4 ?? 0)) & 255
            }
        return strangers[slot].take(1, perSecond: rate, nowMs: nowMs)
    }

    private func answer(_ request: STUNMessage, from client: TURNClient, nowMs: UInt64) -> Step {
        guard admits(client, nowMs: nowMs) else { return limited() }
        var answer = STUNWriter(answering: request)
        var key: [UInt8]?
        do throws(Failure) {
            guard request.kind != nil else { throw .badRequest }
            let signer =
                request.kind == .binding ? nil : try signer(of: request, client, nowMs: nowMs)
            key = signer?.key
            guard request.unknownAttributes.isEmpty else { throw .unknownAttribute }
            if let signer {
                if request.kind == .allocate {
                    return try allocate(request, for: client, signer, nowMs: nowMs)
                }
                guard let allocation = allocations[client], allocation.isConfirmed else {
                    throw .allocationMismatch
                }
                guard allocation.username == signer.username else { throw .wrongCredentials }
                try change(allocation, by: request, answer: &answer, nowMs: nowMs)
            } else {
                guard case .udp(let address) = client else { throw .badRequest }
                answer.add(.mappedAddress, address)
            }
            return .answer(answer.finish(key: key))
        } catch {
            if error == .unauthenticated || error == .staleNonce {
                return .answer(challenge.answer(to: request, from: client, error, nowMs: nowMs))
            }
            if error == .unknownAttribute {
                answer.add(.unknownAttributes, request.unknownAttributes.flatMap(\.bigEndianBytes))
            }
            return .answer(refuse(answer, error, key: key))
        }
    }

    private func refuse(_ answer: STUNWriter, _ failure: Failure, key: [UInt8]?) -> [UInt8] {
        var answer = answer
        answer.fail(failure)
        counters.refusedRequests += 1
        return answer.finish(key: key)
    }

    private struct Signer {
        let username: String
        let key: [UInt8]
        /// Nil for the username of the client's allocation, which is not looked up again.
        let account: TURNAccount?
    }

    private func signer(
        of request: STUNMessage, _ client: TURNClient, nowMs: UInt64
    ) throws(Failure) -> Signer {
        guard request.range(of: .integrity) != nil else { throw .unauthenticated }
        guard let username = request.text(.username), let nonce = request.text(.nonce),
            request.range(of: .realm) != nil
        else { throw .badRequest }
        guard challenge.accepts(nonce, from: client, nowMs: nowMs) else { throw .staleNonce }
        var signer: Signer?
        if let known = allocations[client], known.username == username {
            signer = Signer(username: username, key: known.key, account: nil)
        } else if let account = accounts(username), let key = account.key(of: username) {
            signer = Signer(username: username, key: key, account: account)
        }
        guard let signer, request.isSigned(with: signer.key) else {
            counters.refusedRequests += 1
            throw .unauthenticated
        }
        return signer
    }

    private func allocate(
        _ request: STUNMessage, for client: TURNClient, _ signer: Signer, nowMs: UInt64
    ) throws(Failure) -> Step {
        if let known = allocations[client], known.answer.transaction == request.transaction {
            return known.isConfirmed ? .answer(known.grant) : .nothing
        }
        // A client that vanished leaves an allocation, and its port may go to somebody else. The
        // nonce proves who has the port now. After error 437, not every client would try another.
        if case .udp = client, signer.account != nil { remove(client) }
        guard allocations[client] == nil, let account = signer.account else {
            throw .allocationMismatch
        }
        guard let transport = request.word(.requestedTransport) else { throw .badRequest }
        guard transport >> 24 == 17 else { throw .unsupportedTransport }
        if let family = request.word(.requestedFamily), family >> 24 != 1 {
            throw .unsupportedFamily
        }
        let room = rooms[account.room] ?? Allocation.Room(name: account.room)
        let owner = owners[account.owner] ?? Allocation.Owner(name: account.owner)
        guard owner.allocations < limits.allocationsPerOwner,
            room.members.count < limits.allocationsPerRoom
        else { throw .quotaReached }
        guard allocations.count < limits.allocations else { throw .insufficientCapacity }
        // Ports go round, so that a peer's old candidates do not soon lead to somebody else.
        repeat { lastPort = (lastPort &+ 1) | 0xC000 } while room.members[lastPort] != nil
        let allocation = Allocation(
            client: client, port: lastPort, username: signer.username, key: signer.key, room: room,
            owner: owner, answer: STUNWriter(answering: request), nowMs: nowMs)
        owner.allocations += 1
        owners[owner.name] = owner
        room.members[lastPort] = allocation
        rooms[room.name] = room
        allocations[client] = allocation
        byUsername[signer.username, default: []].append(allocation)
        return .ask(username: signer.username)
    }

    private func change(
        _ allocation: Allocation, by request: STUNMessage, answer: inout STUNWriter, nowMs: UInt64
    ) throws(Failure) {
        switch request.kind {
        case .refresh:
            let ends = request.word(.lifetime) == 0
            if ends { remove(allocation.client) } else { allocation.refresh(nowMs: nowMs) }
            answer.add(.lifetime, (ends ? 0 : Allocation.lifetimeSeconds).bigEndianBytes)
        case .createPermission:
            let peers = request.fields
                .filter { $0.type == STUNMessage.Attribute.peerAddress.rawValue }
                .map { request.address(at: $0.value) }
            guard !peers.isEmpty, !peers.contains(nil) else { throw .badRequest }
            for case let peer? in peers { allocation.permit(peer, nowMs: nowMs) }
        default:
            // RFC 8656 ends the numbers at 0x4FFF, but browsers follow RFC 5766.
            guard let word = request.word(.channelNumber), word >> 30 == 1,
                let peer = request.address(.peerAddress)
            else { throw .badRequest }
            allocation.bind(UInt16(word >> 16), to: peer, limit: limits.channels, nowMs: nowMs)
        }
    }
}
