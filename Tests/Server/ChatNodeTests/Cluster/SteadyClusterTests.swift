import ChatModel
import Platform
import Session
import ShardStore
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

@Suite struct SteadyClusterTests {
    /// The long form lasts a day.
    @Test("Steady load in three zones causes no election and no move")
    func steady() throws {
        let cluster = SimulatedCluster(seed: 4)
        cluster.configure = { configuration in
            for place in 0..<3 { configuration.cluster?.nodes[place].site.zone = "z\(place)" }
        }
        for number in cluster.numbers { cluster.start(number) }
        try #require(cluster.runUntilReady())
        let people = try ["ann", "bob"].map { try cluster.register($0) }
            .map { Identity(user: $0.user.id, device: $0.device, expiresAtMs: $0.expiresAtMs) }
        cluster.pass(seconds: 30)
        let reports = try #require(cluster.node(1)).reports
        let (map, terms) = (reports.clusterMap, reports.shards().map(\.term))
        let seconds: UInt64 = ProcessEnvironment.value("MAGPIE_LONG") == nil ? 120 : 86_400
        for cid in 1...2 * seconds {
            cluster.send("hi", to: people[1], by: people[0], cid: cid, at: UInt16(1 + cid % 3))
            if cid.isMultiple(of: 2) { cluster.pass(seconds: 1) }
        }
        #expect(map.layout != nil && reports.clusterMap == map)
        #expect(reports.shards().map(\.term) == terms)
    }
}
