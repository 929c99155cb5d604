import Bytes
import ChatModel
import Fuzz
import Testing

@Suite struct ClusterMapTests {
    private static let map = ClusterMap(
        epoch: 300,
        nodes: [
            .init(number: 300, peerAddress: "c:1", url: ""),
            .init(number: 1, peerAddress: "a:1", url: "https://a", isLeaving: true),
        ])

    private func encode(_ map: ClusterMap) -> [UInt8] {
        var writer = ByteWriter()
        map.write(to: &writer)
        return writer.bytes
    }

    private func decode(_ bytes: [UInt8]) throws -> ClusterMap {
        try ByteReader.readAll(bytes) { try ClusterMap(from: &$0) }
    }

    @Test("A map comes back from its bytes, its nodes in order")
    func roundTrip() throws {
        #expect(Self.map.nodes.map(\.number) == [1, 300])
        let bytes = encode(Self.map)
        #expect(
            Hex.encode(bytes) == "ac02" + "02" + "01" + "03613a31" + "0968747470733a2f2f61"
                + "01" + "ac02" + "03633a31" + "00" + "00")
        #expect(Self.map.staying == [300])
        #expect(try decode(bytes) == Self.map)
        for length in 0..<bytes.count {
            #expect(throws: DecodeError.self) { try decode(Array(bytes[..<length])) }
        }
        #expect(throws: DecodeError.self) { try decode(bytes + [0]) }
    }

    @Test("Sites and layout follow the nodes, and name no stranger")
    func layout() throws {
        var map = Samples.zonedMap
        let parts = [
            "020101000000", "01", "0172017a00", "0000000ae0a71280dddb01c0cf2400",
            "80e8eda1ba010000c0ee6d", "46", "0101", "00", "010101",
        ]
        #expect(Hex.encode(encode(map)) == parts.joined())
        #expect(try decode(encode(map)) == map)
        map.layout?.voters = [1, 2]
        #expect(throws: DecodeError.self) { try decode(encode(map)) }
    }

    @Test("Replica sets follow the voters, and name no stranger")
    func sets() throws {
        var map = Samples.spreadMap
        #expect(
            Hex.encode(encode(map)).hasSuffix(
                "02" + "01000102030000" + "02ac0201020300010104" + "00"))
        #expect(try decode(encode(map)) == map)
        map.layout?.sets[0].relieve(by: .init(source: 2, target: 4))
        #expect(try decode(encode(map)) == map)
        map.nodes.removeLast()
        #expect(throws: DecodeError.self) { try decode(encode(map)) }
    }

    @Test("Node 0, nodes out of order, too many and text that is none are refused")
    func refused() {
        let node: [UInt8] = [0, 0, 0]
        let wrong: [[UInt8]] = [
            [1, 1, 0] + node, [1, 2, 2] + node + [1] + node, [1, 2, 1] + node + [1] + node,
            [1, 16] + (1...16).flatMap { [$0] + node }, [1, 1, 1, 1, 0xFF, 0, 0],
            [1, 1, 1, 0, 0, 2],
            [1, 1, 0x80, 0x80, 4] + node,
        ]
        for bytes in wrong { #expect(throws: DecodeError.self) { try decode(bytes) } }
        #expect(throws: Never.self) { try decode([1, 15] + (1...15).flatMap { [$0] + node }) }
    }

    @Test("Any changed bytes throw, or are a map that comes back from its own", arguments: [1, 2])
    func mutations(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        for _ in 0..<2_000 {
            var bytes = encode(seed == 1 ? Self.map : Samples.spreadMap)
            for _ in 0...Int.random(in: 0...2, using: &random) {
                bytes[Int.random(in: 0..<bytes.count, using: &random)] =
                    UInt8.random(in: 0...255, using: &random)
            }
            guard let map = try? decode(bytes) else { continue }
            #expect(try decode(encode(map)) == map, "seed \(seed): \(Hex.encode(bytes))")
        }
    }
}
