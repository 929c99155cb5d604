import ChatModel
import ChatSearch
import NodeFeatures
import Replication
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl

/// Searches at the nodes of a cluster, each of which has an index of its own.
@Suite("Searches in a cluster")
struct SearchClusterTests {
    private static func find(
        _ text: String, at node: NodeNumber, by user: Identity, _ cluster: SimulatedCluster
    ) throws -> [EntrySequence] {
        for _ in 0..<200 {
            let answer = cluster.call(node) {
                $0.searches.search(SearchQuery(text: text, limit: 100), for: user, answer: $1)
            }
            let view = try #require(answer).get()
            if !view.isIndexing { return view.hits.map(\.entry.seq) }
            cluster.pass(seconds: 1)
        }
        Issue.record("the index of node \(node) is never whole")
        return []
    }

    @Test("Every node finds what was acknowledged by any, a node that came by snapshot too")
    func nodes() throws {
        let cluster = SimulatedCluster.started(seed: 91)
        let ann = try cluster.register("ann").identity
        let bob = try cluster.register("bob").identity
        for number in 0..<30 as Range<UInt64> {
            let node = NodeNumber(1 + number % 3)
            cluster.send("word w\(number)", to: bob, by: ann, cid: number, at: node)
            let other = NodeNumber(1 + (number + 1) % 3)
            let found = try Self.find("\"w\(number)\"", at: other, by: bob, cluster)
            #expect(found.count == 1, "message \(number) at node \(other)")
        }
        let all = try Self.find("word", at: 1, by: ann, cluster)
        #expect(all.count == 30)
        // A cut behind which the log is let go: who comes anew needs a snapshot.
        cluster.pass(seconds: 700)
        cluster.wipe(3)
        cluster.incidents.change { $0 = [] }
        cluster.boot(3)
        #expect(cluster.incidents.value.contains { $0.contains("is here, up to") })
        #expect(try Self.find("word", at: 3, by: ann, cluster) == all)
        cluster.send("word last", to: bob, by: ann, cid: 100, at: 3)
        for node in cluster.numbers {
            #expect(try Self.find("word", at: node, by: bob, cluster).count == 31, "node \(node)")
        }
        let report = try #require(cluster.node(3)?.reports.search())
        #expect(report.indexing.isEmpty)
        cluster.node(3)?.stop()
        cluster.kill(3)
        cluster.boot(3)
        #expect(try Self.find("word", at: 3, by: bob, cluster).count == 31)
    }
}
