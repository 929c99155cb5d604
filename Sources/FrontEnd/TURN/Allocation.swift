/// A client's made-up address, and what the client has asked for since.
final class Allocation {
    /// The allocations that may reach each other. Data finds its receiver here and nowhere else.
    final class Room {
        let name: String
        var members: [UInt16: Allocation] = [:]

        init(name: String) { self.name = name }
    }

    /// What the allocations of one owner share.
    final class Owner {
        let name: String
        var allocations: Int = 0
        var bytes = Budget()

        init(name: String) { self.name = name }
    }

    struct Channel {
        let number: UInt16
        let peerPort: UInt16
        let untilMs: UInt64
    }

    static let lifetimeSeconds: UInt32 = 600

    let client: TURNClient
    let port: UInt16
    let username: String
    let key: [UInt8]
    unowned let room: Room
    let owner: Owner
    /// The start of the answer to Allocate, kept for a client that repeats its request.
    let answer: STUNWriter
    var isConfirmed: Bool = false
    var untilMs: UInt64
    /// Permissions are for IP addresses, and all peers have the same one.
    var permittedUntilMs: UInt64 = 0
    var channels: [Channel] = []
    var requests = Budget()
    /// Numbers the transactions of Data indications.
    var receivedPackets: UInt64 = 0

    init(
        client: TURNClient, port: UInt16, username: String, key: [UInt8], room: Room, owner: Owner,
        answer: STUNWriter, nowMs: UInt64
    ) {
        (self.client, self.port, self.username, self.key) = (client, port, username, key)
        (self.room, self.owner, self.answer) = (room, owner, answer)
        // Browsers have given up by then, if nobody confirms it.
        untilMs = nowMs + 40_000
    }

    /// The answer to Allocate.
    var grant: [UInt8] {
        var answer = answer
        answer.add(.relayedAddress, .relayed(port: port))
        // A connection may come from a proxy on this machine, and Firefox refuses an allocation
        // that tells it a loopback address. Browsers make no use of a connection's address.
        let mapped: TransportAddress =
            if case .udp(let address) = client { address } else { .relayed(port: port) }
        answer.add(.mappedAddress, mapped)
        answer.add(.lifetime, Self.lifetimeSeconds.bigEndianBytes)
        return answer.finish(key: key)
    }

    func refresh(nowMs: UInt64) { untilMs = nowMs + UInt64(Self.lifetimeSeconds) * 1000 }

    /// A foreign address is accepted and forgotten. Browsers ask for all of a peer's candidates,
    /// and Firefox gives up the whole allocation after most errors.
    func permit(_ peer: TransportAddress, nowMs: UInt64) {
        if peer.isRelayed { permittedUntilMs = nowMs + 300_000 }
    }

    /// Replaces what the number or the peer was bound to. The RFC has an error for that, against
    /// late packets reaching the wrong peer, but here every peer is in the same room.
    func bind(_ number: UInt16, to peer: TransportAddress, limit: Int, nowMs: UInt64) {
        channels.removeAll { $0.number == number || .relayed(port: $0.peerPort) == peer }
        guard peer.isRelayed else { return }
        if channels.count >= limit { channels.removeFirst() }
        channels.append(Channel(number: number, peerPort: peer.port, untilMs: nowMs + 600_000))
        permit(peer, nowMs: nowMs)
    }
}
