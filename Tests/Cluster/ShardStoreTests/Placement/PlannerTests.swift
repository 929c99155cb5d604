import Bytes
import ClusterModel
import TestSupport
import Testing

@testable import ShardStore

@Suite struct PlannerTests {
    @Test(
        "As many vote as can without one zone holding half",
        arguments: [
            ("- - - -", [1, 2, 3, 4]), ("a b c a", [1, 2, 3]), ("a a a b b c", [1, 2, 4, 5, 6]),
            ("a a a a b c", [1, 5, 6]), ("a b c d*", [1, 2, 3]), ("a b - - -", [1, 2, 3, 4, 5]),
        ] as [(String, [UInt16])])
    func voters(sites: String, expected: [UInt16]) {
        #expect(Planner(ClusterMap(sites: sites)).layout(shards: 2).voters == expected)
    }

    @Test("A map without labels has the leaders that older releases choose")
    func plain() {
        var map = ClusterMap(sites: "- - - - -")
        map.layout = nil
        #expect(
            Planner.layout(of: map, shards: 17).leaders.map(\.node)
                == Placement(shards: 17, on: map.staying).nodes.map { $0[0] })
    }

    @Test(
        "What cannot be met is refused with its reason",
        arguments: [
            ("a b b c*", "not only in a and b"), ("a b c -", "node 4 needs a zone"),
            ("a* b*", "only standbys"), ("a b C", "lower-case"),
        ])
    func refusals(sites: String, words: String) {
        #expect(
            Planner(ClusterMap(sites: sites) { $0.survive = .zone }).objection?.contains(words)
                == true)
    }

    @Test("Leaders go to their region, unless they are pinned")
    func leaders() {
        var map = ClusterMap(sites: "us/a eu/a ap/a") { $0.leaderRegion = "eu" }
        map.layout?.leaders = [.init(node: 1), .init(node: 3, isPinned: true)]
        #expect(Planner(map).layout(shards: 3).leaders.map(\.node) == [2, 3, 2])
    }

    @Test(
        "Any accepted policy is met, stays as it is planned, and comes back from its bytes",
        arguments: 1...40 as ClosedRange<UInt64>)
    func anySites(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let words = (0..<(3 + seed % 14)).map { _ in
            "r\(random.next() % 3)/z\(random.next() % 2)" + (random.next() % 6 == 0 ? "*" : "")
        }
        var map = ClusterMap(sites: words.joined(separator: " ")) {
            $0.survive = seed % 3 == 0 ? .region : .zone
        }
        func label(_ node: UInt16) -> Substring {
            words[Int(node) - 1].prefix(seed % 3 == 0 ? 2 : 5)
        }
        let able = map.staying.filter { !map.site(of: $0).isStandby }
        let isPossible = Set(able.map(label)).count >= 3
        #expect((Planner(map).objection == nil) == isPossible)
        guard isPossible else { return }
        let layout = Planner(map).layout(shards: 4)
        #expect(layout.voters.allSatisfy { able.contains($0) })
        for lost in able.map(label) {
            let left = layout.voters.count { label($0) != lost }
            #expect(left * 2 > layout.voters.count)
        }
        map.layout = layout
        #expect(Planner(map, absent: [1, 2]).layout(shards: 4) == layout)
        var writer = ByteWriter()
        map.write(to: &writer)
        #expect(try ByteReader.readAll(writer.bytes) { try ClusterMap(from: &$0) } == map)
    }
}
