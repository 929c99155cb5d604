import CAllocationCount
import Fuzz
import Testing

@testable import TURN

private let (binding, allocate, refresh, permit, bind): (UInt16, UInt16, UInt16, UInt16, UInt16) =
    (1, 3, 4, 8, 9)

extension TURNCaller {
    /// Sends three bytes in a Send indication.
    fileprivate func indicate(to peer: Field) -> (receiver: TURNClient, bytes: [UInt8])? {
        relay(message(0x16, [peer, (0x13, [1, 2, 3])]))
    }

    fileprivate func reaches(_ other: TURNCaller) -> Bool {
        indicate(to: Self.peer(other.port))?.receiver == other.client
    }
}

@Suite final class TURNServerTests {
    private var server = TURNCaller.server()
    private var callers: UInt16 = 0

    private func stranger(_ username: String = "room/ann", isStream: Bool = false) -> TURNCaller {
        callers += 1
        let client: TURNClient =
            isStream ? .stream(UInt64(callers)) : .udp(.init(ipv4: 0x0A00_0001, port: callers))
        return TURNCaller(username, client, of: server)
    }

    /// With an allocation and a permission.
    private func member(_ username: String, isStream: Bool = false) -> TURNCaller {
        let caller = stranger(username, isStream: isStream)
        #expect(caller.allocate() == 0 && caller.request(permit, TURNCaller.peer(0)) == 0)
        return caller
    }

    private func limit(_ change: (inout TURNLimits) -> Void) {
        var limits = TURNLimits()
        change(&limits)
        server = TURNCaller.server(limits)
    }

    // MARK: Requests

    @Test("Binding tells a client its address, and takes no credentials")
    func bindingRequest() throws {
        let ann = stranger()
        let answer = try #require(ann.answer(to: ann.message(binding)))
        let address = answer.withUnsafeBytes { STUNMessage($0)?.address(.mappedAddress) }
        #expect(answer.starts(with: [1, 1]) && address.map(TURNClient.udp) == ann.client)
    }

    @Test("An allocation waits for its confirmation, and a repeated request gets the same answer")
    func confirmation() throws {
        let ann = stranger()
        #expect(ann.request(allocate, TURNCaller.udp) == 401 && server.allocationCount == 0)
        let request = ann.message(allocate, [TURNCaller.udp])
        guard case .ask("room/ann") = ann.send(request), case .nothing = ann.send(request) else {
            Issue.record("the server asks once, and does not answer yet")
            return
        }
        #expect(ann.request(permit, TURNCaller.peer(0)) == 437 && !server.isAllocated(ann.client))
        let grant = try #require(server.confirm("room/ann", nowMs: 0).first)
        #expect(grant.client == ann.client && server.isAllocated(ann.client))
        #expect(grant.bytes.withUnsafeBytes { STUNMessage($0)?.isSigned(with: ann.key) } == true)
        #expect(ann.answer(to: request) == grant.bytes)
        #expect(server.confirm("room/ann", nowMs: 0).isEmpty)
        #expect(ann.allocate() == 437 && server.counters.grantedAllocations == 1)
    }

    @Test("Closing a username refuses what waits, and ends what it has")
    func closing() {
        let (ann, bob, late) = (member("room/ann"), member("room/bob"), stranger())
        late.request(allocate)
        _ = late.send(late.message(allocate, [TURNCaller.udp]))
        #expect(ann.reaches(bob))
        let (refusals, clients) = server.close("room/ann")
        #expect(clients == [ann.client, late.client] && refusals.map(\.client) == [late.client])
        #expect(refusals.map { TURNCaller.value(9, in: $0.bytes) } == [[0, 0, 4, 3]])
        #expect(!ann.reaches(bob) && !bob.reaches(ann) && server.usernames == ["room/bob"])
        #expect(bob.request(refresh, (0x0D, [0, 0, 0, 0])) == 0)
        #expect(server.allocationCount == 0 && server.roomCount == 0 && server.usernames.isEmpty)
    }

    @Test("Wrong, unknown and expired credentials get no allocation", arguments: [false, true])
    func credentials(isStream: Bool) {
        for name in ["room/ann", "nobody", "room/ann/old"] {
            let caller = stranger(name, isStream: isStream)
            if name == "room/ann" { caller.password = "guess" }
            #expect(caller.allocate() == 401)
        }
        #expect(server.allocationCount == 0 && server.counters.refusedRequests == 3)
    }

    @Test("An allocation outlives its credentials, and obeys no others")
    func laterCredentials() {
        var isExpired = false
        server = TURNServer(secret: [1]) {
            TURNAccount(password: "secret", room: "room", owner: $0, isExpired: isExpired)
        }
        let ann = member("ann")
        ann.username = "bob"
        #expect(ann.request(refresh) == 441)
        (ann.username, isExpired) = ("ann", true)
        #expect(ann.request(refresh) == 0 && stranger("ann").allocate() == 401)
        ann.password = "guess"
        #expect(ann.request(refresh) == 401)
    }

    @Test("A UDP port that passes to somebody else loses its old allocation")
    func reusedPort() {
        let (ann, bob) = (member("room/ann"), member("room/bob"))
        let heir = TURNCaller("other/cy", ann.client, of: server)
        heir.password = "guess"
        #expect(heir.allocate() == 401 && bob.reaches(ann))
        heir.password = "secret"
        #expect(heir.allocate() == 0 && !bob.reaches(ann))
        #expect(server.usernames.sorted() == ["other/cy", "room/bob"])
        let connected = member("room/dan", isStream: true)
        connected.username = "other/cy"
        #expect(connected.allocate() == 437)
    }

    @Test("A nonce holds only for its address, and not for long")
    func nonces() {
        let ann = member("room/ann")
        for other in [stranger(), stranger(isStream: true)] {
            other.nonce = ann.nonce
            #expect(other.allocate() == 438)
        }
        ann.nowMs = 3_600_000
        #expect(ann.request(refresh) == 0)
        ann.nowMs = 7_200_000
        #expect(ann.request(refresh) == 438)
        #expect(ann.request(refresh) == 0)
    }

    @Test("A connection can be passed on after the demand for credentials")
    func opening() {
        let ann = stranger(isStream: true)
        func read(_ packet: [UInt8]) -> TURNOpening {
            packet.withUnsafeBytes { TURNOpening($0, accounts: TURNCaller.account) }
        }
        let first = read(ann.message(allocate, [TURNCaller.udp]))
        if case .answer(let demand) = first { ann.nonce = TURNCaller.value(0x15, in: demand) }
        let second = ann.message(allocate, [TURNCaller.udp])
        #expect(read(second) == .username("room/ann"))
        #expect(ann.answer(to: second) != nil && server.isAllocated(ann.client))
        #expect(read(Array(second.dropLast())) == .malformed)
        for wrong in [("room/ann", "guess"), ("room/ann/old", "secret"), ("nobody", "secret")] {
            (ann.username, ann.password) = wrong
            #expect(read(ann.message(allocate, [TURNCaller.udp])) == .unverified)
        }
    }

    @Test("What the server cannot do gets the RFC's error")
    func errors() throws {
        let ann = stranger()
        #expect(ann.request(2) == 400 && ann.request(refresh) == 401)
        #expect(ann.request(refresh) == 437)
        #expect(ann.request(allocate) == 400)
        #expect(ann.request(allocate, (0x19, [6, 0, 0, 0])) == 442)
        #expect(ann.request(allocate, TURNCaller.udp, (0x17, [2, 0, 0, 0])) == 440)
        let evenPort = ann.message(allocate, [TURNCaller.udp, (0x18, [0])])
        let answer = try #require(ann.answer(to: evenPort))
        #expect(
            answer.starts(with: [1, 0x13]) && TURNCaller.value(9, in: answer) == [0, 0, 4, 20])
        #expect(TURNCaller.value(0x0A, in: answer) == [0, 0x18])
        #expect(ann.request(allocate, TURNCaller.udp, (0x8022, [1])) == 0)
        #expect(ann.request(permit) == 400 && ann.request(permit, (0x12, [0, 1])) == 400)
        #expect(ann.request(bind, TURNCaller.channel(0x3FFF), TURNCaller.peer(1)) == 400)
    }

    @Test("Allocations, permissions and channels end unless they are renewed")
    func lifetimes() {
        let (ann, bob) = (member("room/ann"), member("room/bob"))
        ann.request(bind, TURNCaller.channel(0x4000), TURNCaller.peer(bob.port))
        (ann.nowMs, bob.nowMs) = (500_000, 500_000)
        ann.request(permit, TURNCaller.peer(0))
        #expect(!ann.reaches(bob) && !bob.reaches(ann))
        bob.request(permit, TURNCaller.peer(0))
        #expect(ann.relay([0x40, 0, 0, 0]) != nil && ann.request(refresh) == 0)
        ann.nowMs = 600_000
        #expect(ann.relay([0x40, 0, 0, 0]) == nil && ann.reaches(bob))
        #expect(server.expire(nowMs: 599_999).isEmpty)
        #expect(server.expire(nowMs: 600_000) == [bob.client] && !ann.reaches(bob))
    }

    // MARK: Data

    @Test("Data arrives in the form that its receiver has chosen, with padding over a stream")
    func forms() throws {
        let (ann, bob) = (member("room/ann"), member("room/bob", isStream: true))
        let indication = try #require(ann.indicate(to: TURNCaller.peer(bob.port))).bytes
        #expect(indication.withUnsafeBytes { STUNMessage($0)?.type } == 0x17)
        #expect(
            Array(indication[20...])
                == TURNCaller.encode(TURNCaller.peer(ann.port), (0x13, [1, 2, 3])))
        #expect(ann.request(bind, TURNCaller.channel(0x4001), TURNCaller.peer(bob.port)) == 0)
        #expect(bob.request(bind, TURNCaller.channel(0x7002), TURNCaller.peer(ann.port)) == 0)
        #expect(ann.relay([0x40, 1, 0, 1, 9])?.bytes == [0x70, 2, 0, 1, 9, 0, 0, 0])
        #expect(bob.relay([0x70, 2, 0, 1, 9, 7, 7, 7])?.bytes == [0x40, 1, 0, 1, 9])
        #expect(ann.relay([0x40, 1, 0, 2, 9]) == nil && server.counters.malformedPackets == 1)
        #expect(server.counters.relayedPackets == 3 && server.counters.relayedBytes == 5)
    }

    @Test("The largest data fits a packet in either form, and more is dropped")
    func largest() {
        let (ann, bob) = (member("room/ann"), member("room/bob", isStream: true))
        ann.request(bind, TURNCaller.channel(0x4000), TURNCaller.peer(bob.port))
        let sizes = [2012, 2013].map {
            ann.relay(TURNCaller.encode((0x4000, Array(repeating: 1, count: $0))))?.bytes.count
        }
        #expect(sizes == [TURNFraming.maxPacketBytes, nil])
    }

    @Test("No packet passes between two rooms")
    func rooms() {
        let all = ["a/ann", "a/bob", "b/ann", "b/eve"].map { member($0) }
        for (index, sender) in all.enumerated() {
            for (other, peer) in all.enumerated() {
                #expect(
                    sender.request(bind, TURNCaller.channel(0x4000), TURNCaller.peer(peer.port))
                        == 0)
                let expected = index / 2 == other / 2 ? peer.client : nil
                #expect(sender.relay([0x40, 0, 0, 0])?.receiver == expected)
                #expect(sender.indicate(to: TURNCaller.peer(peer.port))?.receiver == expected)
            }
        }
        #expect(!stranger("a/ann").reaches(all[1]))
    }

    @Test(
        "A foreign address is accepted, and gets nothing",
        arguments: [0, 0x7F00_0001, 0x0A00_0001, 0xCB00_71DA] as [UInt32])
    func foreign(ip: UInt32) {
        let (ann, bob) = (stranger(), member("room/bob"))
        let peer = TURNCaller.peer(bob.port, ip: ip)
        #expect(ann.allocate() == 0 && ann.request(permit, peer) == 0 && !ann.reaches(bob))
        #expect(ann.request(permit, peer, TURNCaller.peer(0)) == 0 && ann.reaches(bob))
        #expect(ann.request(bind, TURNCaller.channel(0x4000), peer) == 0)
        #expect(ann.indicate(to: peer) == nil && ann.relay([0x40, 0, 0, 0]) == nil)
    }

    #if Testable
        @Test(
            "Relaying allocates no memory",
            .enabled(if: allocation_count() != .max, "a sanitizer has an allocator of its own"))
        func noAllocations() {
            let (ann, bob) = (member("room/ann"), member("room/bob"))
            ann.request(bind, TURNCaller.channel(0x4000), TURNCaller.peer(bob.port))
            let indication = ann.message(0x16, [TURNCaller.peer(bob.port), (0x13, [1])])
            for packet in [[0x40, 0, 0, 1, 9], indication] {
                _ = ann.send(packet)
                let before = allocation_count()
                _ = ann.send(packet)
                let count = allocation_count() - before
                #expect(count == 0)
            }
            #expect(server.counters.relayedPackets == 4)
        }
    #endif

    // MARK: Limits

    @Test("Allocations are bounded for an owner, for a room and in all")
    func quotas() {
        limit { ($0.allocationsPerOwner, $0.allocationsPerRoom, $0.allocations) = (2, 3, 4) }
        let names = ["a/ann/1", "a/ann/2", "a/ann/3", "a/bob", "a/eve", "b/ann", "b/bob", "b/eve"]
        #expect(names.map { stranger($0).allocate() } == [0, 0, 486, 0, 486, 486, 0, 508])
        _ = server.close("a/ann/1")
        #expect(stranger("a/ann/3").allocate() == 0)
    }

    @Test("A channel beyond the limit replaces the oldest")
    func channels() {
        limit { $0.channels = 2 }
        let ann = member("room/ann")
        for number: UInt16 in 0x4000...0x4002 {
            ann.request(bind, TURNCaller.channel(number), TURNCaller.peer(member("room/bob").port))
        }
        #expect((0...2).map { ann.relay([0x40, $0, 0, 0]) != nil } == [false, true, true])
    }

    @Test("Bytes are bounded for an owner and in all")
    func rates() {
        limit { ($0.bytesPerSecondPerOwner, $0.bytesPerSecond) = (2560, 3840) }
        let (ann, again, bob) = (member("a/ann/1"), member("a/ann/2"), member("a/bob"))
        #expect((0..<50).count { _ in ann.reaches(bob) } == 30 && !again.reaches(bob))
        #expect((0..<50).count { _ in bob.reaches(ann) } == 15)
        ann.nowMs = 1000
        #expect((0..<50).count { _ in ann.reaches(bob) } == 10)
    }

    @Test("Strangers at one address get few and short answers, and keep nobody else out")
    func strangers() {
        limit { $0.requestsPerSecond = 10 }
        let ann = member("room/ann")
        let answers = (0..<100).compactMap { _ in
            let forged = stranger()
            return forged.answer(to: forged.message(allocate))
        }
        #expect(answers.count == 28 && answers.allSatisfy { $0.count <= 68 })
        #expect(ann.request(refresh) == 0 && stranger(isStream: true).allocate() == 0)
        #expect((0..<100).count { _ in ann.request(refresh) == 0 } == 28)
    }
}
