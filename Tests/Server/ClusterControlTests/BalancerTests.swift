import Bytes
import ChatModel
import TestSupport
import Testing

@testable import ClusterControl
@testable import ShardStore

@Suite struct BalancerTests {
    /// The minutes at which the one shard's leader moves.
    private func moves(
        hours: UInt64, isPinned: Bool = false, isPaused: Bool = false,
        load: (_ node: UInt16, _ leads: Bool, _ minute: UInt64) -> Double?
    ) -> [UInt64] {
        var map = ClusterMap(sites: "a b c") { $0.isPaused = isPaused }
        map.layout?.voters = [1, 2, 3]
        map.layout?.leaders = [.init(node: 1, isPinned: isPinned)]
        var (balancer, minutes) = (Balancer(), [UInt64]())
        for second in 0..<hours * 3_600 {
            var loads: [UInt16: Double] = [:]
            for node in map.staying {
                loads[node] = load(node, map.layout?.leaders[0].node == node, second / 60)
            }
            guard let move = balancer.step(map, loads: loads, rates: [100], nowMs: second * 1_000)
            else { continue }
            map.layout?.leaders[0].node = move.node
            minutes.append(second / 60)
        }
        return minutes
    }

    @Test("A noisy day on which the leader has twice the load moves nothing")
    func steady() {
        var random = SplitMix64(seed: 1)
        let minutes = moves(hours: 24) { _, leads, _ in
            (leads ? 0.7 : 0.35) + Double.random(in: -0.2...0.2, using: &random)
        }
        #expect(minutes.isEmpty)
    }

    @Test("A leader leaves a busy node after five minutes, unless it is pinned or the plan paused")
    func busy() {
        func load(_ node: UInt16, _: Bool, _ minute: UInt64) -> Double? {
            node == 1 && minute >= 70 ? 0.9 : 0.1
        }
        #expect(moves(hours: 3, load: load) == [75])
        #expect(moves(hours: 2, isPinned: true, load: load).isEmpty)
        #expect(moves(hours: 2, isPaused: true, load: load).isEmpty)
    }

    @Test("Peaks of four minutes move nothing")
    func peaks() {
        let minutes = moves(hours: 2) { node, _, minute in node == 1 && minute % 5 > 0 ? 0.9 : 0.1 }
        #expect(minutes.isEmpty)
    }

    @Test("No shard moves twice in an hour")
    func cooldown() {
        let minutes = moves(hours: 3) { _, leads, _ in leads ? 1 : 0 }
        #expect(minutes == [65, 130])
    }

    @Test("A node that has just started gets no leader for being idle")
    func warmup() {
        let minutes = moves(hours: 2) { node, _, minute in node < 3 ? 0.9 : minute < 80 ? nil : 0 }
        #expect(minutes == [95])
    }
}
