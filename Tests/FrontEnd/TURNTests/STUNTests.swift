import Bytes
import Fuzz
import Testing

@testable import TURN

@Suite struct STUNTests {
    // The four samples of RFC 5769.
    static let request = """
        000100582112a442b7e7a701bc34d686fa87dfae802200105354554e207465737420636c69656e74\
        002400046e0001ff80290008932ff9b151263b36000600096576746a3a68367659202020\
        000800149aeaa70cbfd8cb56781ef2b5b2d3f249c1b571a280280004e57a3bcf
        """
    static let ipv4Response = """
        0101003c2112a442b7e7a701bc34d686fa87dfae8022000b7465737420766563746f7220\
        002000080001a147e112a643000800142b91f599fd9e90c38c7489f92af9ba53f06be7d780280004c07d4c96
        """
    static let ipv6Response = """
        010100482112a442b7e7a701bc34d686fa87dfae8022000b7465737420766563746f7220\
        002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9\
        00080014a382954e4be67bf11784c97c8292c275bfe3ed4180280004c8fb0b4c
        """
    static let longTermRequest = """
        000100602112a44278ad3433c6ad72c029da412e00060012e3839ee38388e383aae38383e382afe382b90000\
        0015001c662f2f3439396b39353464364f4c33346f4c39465354767936347341\
        0014000b6578616d706c652e6f72670000080014f67024656dd64a3e02b8e0712e85c9a28ca89666
        """
    let key = Array("VOkJxbRl1RmTxUk/WvJxBt".utf8)

    @Test("The RFC's request has its fingerprint, signature and username")
    func sampleRequest() throws {
        try #require(Hex.decode(Self.request)).withUnsafeBytes { bytes in
            let message = try #require(STUNMessage(bytes))
            #expect(message.kind == .binding && message.hasFingerprint)
            #expect(message.isSigned(with: key) && !message.isSigned(with: key + [1]))
            #expect(message.text(.username) == "evtj:h6vY")
            #expect(message.unknownAttributes == [0x24])
        }
    }

    @Test(
        "The addresses of the RFC's responses are read and written",
        arguments: [
            (ipv4Response, TransportAddress(ipv4: 0xC000_0201, port: 32853)),
            (ipv6Response, .init(ipv6: 0x2001_0DB8_1234_5678_0011_2233_4455_6677, port: 32853)),
        ])
    func sampleResponses(hex: String, address: TransportAddress) throws {
        let sample = try #require(Hex.decode(hex))
        try sample.withUnsafeBytes { bytes in
            let message = try #require(STUNMessage(bytes))
            #expect(message.isSigned(with: key) && message.hasFingerprint && !message.isRequest)
            #expect(message.address(.mappedAddress) == address)
            var writer = STUNWriter(answering: message)
            writer.add(.mappedAddress, address)
            #expect(
                TURNCaller.value(0x20, in: writer.finish()) == TURNCaller.value(0x20, in: sample))
        }
    }

    @Test("The RFC's request with long-term credentials is written byte for byte")
    func longTerm() throws {
        var writer = STUNWriter(
            type: 1, transaction: 0x2112_A442_78AD_3433_C6AD_72C0_29DA_412E, hasFingerprint: false)
        writer.add(.username, Array("マトリックス".utf8))
        writer.add(.nonce, Array("f//499k954d6OL34oL9FSTvy64sA".utf8))
        writer.add(.realm, Array("example.org".utf8))
        let key = try #require(
            STUNMessage.key(username: "マトリックス", realm: "example.org", password: "TheMatrIX"))
        #expect(Hex.encode(writer.finish(key: key)) == Self.longTermRequest)
    }

    @Test("No message with a changed bit or a missing end counts as signed")
    func damage() throws {
        let sample = try #require(Hex.decode(Self.request))
        func passes(_ bytes: [UInt8]) -> Bool {
            bytes.withUnsafeBytes {
                STUNMessage($0).map { $0.hasFingerprint || $0.isSigned(with: key) } ?? false
            }
        }
        #expect(passes(sample))
        for index in sample.indices {
            #expect(!passes(Array(sample[..<index])), "\(index) bytes")
            // With another type, the fingerprint is an attribute that is ignored.
            for bit in 0..<8 where index < sample.count - 8 || index >= sample.count - 4 {
                var changed = sample
                changed[index] ^= 1 << bit
                #expect(!passes(changed), "bit \(bit) of byte \(index)")
            }
        }
    }

    @Test("Attributes after the signature are ignored")
    func afterSignature() throws {
        var bytes = try #require(Hex.decode(Self.longTermRequest))
        bytes += TURNCaller.encode((0x0D, [0, 0, 0, 0]))
        bytes[3] += 8
        #expect(bytes.withUnsafeBytes { STUNMessage($0).map { $0.word(.lifetime) == nil } } == true)
    }

    @Test(
        "Random messages are read as written, however a stream is cut",
        arguments: 1...4 as ClosedRange<UInt64>)
    func roundTrip(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func below(_ limit: Int) -> Int { Int(random.next() % UInt64(limit)) }
        func noise(_ limit: Int) -> [UInt8] { (0..<below(limit)).map { _ in UInt8(below(256)) } }
        let caller = TURNCaller("room/ann", .stream(1), of: TURNCaller.server())
        caller.nonce = [1]
        var packets: [[UInt8]] = []
        for _ in 0..<50 {
            let fields = (0..<below(6)).map { _ in (UInt16(0x30 + below(0x7000)), noise(90)) }
            let packet = caller.message(3, fields)
            try packet.withUnsafeBytes { bytes in
                let message = try #require(STUNMessage(bytes), "seed \(seed)")
                #expect(message.isSigned(with: caller.key), "seed \(seed)")
                #expect(message.unknownAttributes == fields.map(\.0), "seed \(seed)")
                let values = message.fields.prefix(fields.count).map { Array(packet[$0.value]) }
                #expect(values == fields.map(\.1), "seed \(seed)")
            }
            packets += [packet, TURNCaller.encode((UInt16(0x4000 + below(0x4000)), noise(200)))]
        }
        var (stream, unread, found) = (Array(packets.joined())[...], [UInt8](), [[UInt8]]())
        while !stream.isEmpty {
            let count = below(below(2) == 0 ? 5 : 400)
            unread += stream.prefix(count)
            stream = stream.dropFirst(count)
            while case .packet(let bytes) = unread.withUnsafeBytes(TURNFraming.init) {
                found.append(Array(unread[..<bytes]))
                unread.removeFirst(bytes)
            }
        }
        #expect(found == packets, "seed \(seed)")
    }

    @Test(
        "Mutated packets do no harm, and stay in their room",
        arguments: 1...2 as ClosedRange<UInt64>)
    func mutated(seed: UInt64) {
        var mutator = FuzzMutator(seed: seed)
        let seeds = FuzzTURN.seeds
        let accepted = (0..<300).count { _ in FuzzTURN.run(mutator.next(seeds)) == .accepted }
        #expect((5...295).contains(accepted), "seed \(seed)")
    }

    @Test(
        "A stream of another protocol, or with an oversized packet, is malformed at once",
        arguments: [
            Array("GET /".utf8), [0x80, 0, 0, 0], [0, 3, 0, 1], [0, 3, 8, 0], [0x40, 0, 8, 0],
        ])
    func foreignStreams(start: [UInt8]) {
        #expect(start.withUnsafeBytes(TURNFraming.init) == .malformed)
    }
}
