import TURN

/// Packets for a relay with two rooms of two clients, and a stranger.
package enum FuzzTURN {
    /// The first byte chooses the sender. If it is odd, a message's type and attributes follow, and
    /// get a header, a signature and a fingerprint. Otherwise the packet follows as it is.
    package static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        var input = FuzzInput(input)
        let (choice, callers) = (Int(input.byte()), callers())
        let (index, sender) = (choice / 2 % 5, callers[choice / 2 % 5])
        let packet =
            choice % 2 == 0
            ? input.rest() : sender.message(UInt16(input.byte()), raw: input.take(4000))
        if case .packet(let count) = packet.withUnsafeBytes(TURNFraming.init) {
            precondition(count >= 4 && count <= packet.count, "a packet lies within the stream")
        }
        _ = packet.withUnsafeBytes { TURNOpening($0, accounts: TURNCaller.account) }
        switch sender.send(packet) {
        case .malformed, .nothing: return .refused
        case .ask: precondition(index == 4, "a client has one allocation")
        case .answer(let answer):
            precondition(answer[4..<20] == packet[4..<20], "an answer names its request")
            precondition(isWhole(answer), "an answer is one packet")
            precondition(index < 4 || answer.count <= 80, "a stranger gets a short answer")
        case .relay(let relayed):
            let receiver = callers.firstIndex { $0.client == relayed.receiver }
            precondition(
                index < 4 && receiver.map { $0 / 2 } == index / 2, "data stays in its room")
            let output = TURNCaller.written(relayed, from: packet)
            let data = output[0] == 0 ? TURNCaller.value(0x13, in: output) : Array(output[4...])
            precondition(data?.starts(with: packet[relayed.payload]) == true, "data is unchanged")
            precondition(!relayed.receiver.isStream || isWhole(output), "a stream stays in step")
        }
        return .accepted
    }

    private static func isWhole(_ packet: [UInt8]) -> Bool {
        packet.withUnsafeBytes(TURNFraming.init) == .packet(bytes: packet.count)
    }

    /// All have permissions. The first of each room also has a channel to everybody.
    private static func callers() -> [TURNCaller] {
        let server = TURNCaller.server()
        let callers = (0..<5).map { (index: UInt16) in
            let client: TURNClient =
                index % 3 == 0 ? .stream(UInt64(index)) : .udp(.init(ipv4: 1, port: index))
            return TURNCaller("\(index / 2)/\(index)", client, of: server)
        }
        for caller in callers[..<4] {
            caller.allocate()
            caller.request(8, TURNCaller.peer(0))
        }
        for caller in [callers[0], callers[2]] {
            for peer in callers[..<4] {
                caller.request(
                    9, TURNCaller.channel(peer.port & 0x7FFF), TURNCaller.peer(peer.port))
            }
        }
        callers[4].request(3)
        return callers
    }

    /// Each kind of request, and data for each port.
    package static var seeds: [[UInt8]] {
        let stranger = TURNCaller("", .stream(0), of: TURNCaller.server())
        var seeds: [[UInt8]] = [
            [8] + stranger.message(1), [8] + stranger.message(3, [TURNCaller.udp]),
            [9, 3] + TURNCaller.encode(TURNCaller.udp),
            [1, 4] + TURNCaller.encode((0x0D, [0, 0, 0, 0])),
            [3, 8] + TURNCaller.encode(TURNCaller.peer(1), (0x12, [0, 2] + Array(1...18))),
            [3, 9] + TURNCaller.encode(TURNCaller.channel(0x4000), TURNCaller.peer(0xC001)),
        ]
        for port: UInt16 in 0xC001...0xC004 {
            seeds.append([0] + TURNCaller.encode((port & 0x7FFF, [1, 2, 3])))
            seeds.append([3, 0x16] + TURNCaller.encode(TURNCaller.peer(port), (0x13, [1, 2, 3])))
        }
        return seeds
    }
}
