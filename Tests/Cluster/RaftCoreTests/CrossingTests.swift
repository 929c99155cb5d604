import RaftCore
import Testing

@Suite struct CrossingTests {
    @Test(
        "Two pre-votes that cross elect a leader only where the round trip is known",
        arguments: [0, 2])
    func crossing(roundTripTicks: Int) {
        var options = RaftOptions()
        options.roundTripTicks = roundTripTicks
        let cluster = Cluster(count: 3, options: options)
        cluster.crash(3)
        cluster.with(1) { $0.campaign() }
        cluster.with(2) { $0.campaign() }
        cluster.settle()
        #expect((cluster.machines[0].replica?.role == .leader) == (roundTripTicks > 0))
        #expect(cluster.machines[1].replica?.role != .leader)
    }

    @Test("A voter whose own pre-vote went unanswered gives way after a round trip")
    func unanswered() {
        var options = RaftOptions()
        options.roundTripTicks = 2
        let cluster = Cluster(count: 3, options: options)
        cluster.crash(3)
        cluster.with(1) { $0.campaign() }
        cluster.network = []
        for _ in 0..<3 { cluster.with(1) { $0.tick() } }
        cluster.with(2) { $0.campaign() }
        cluster.settle()
        #expect(cluster.machines[1].replica?.role == .leader)
    }
}
