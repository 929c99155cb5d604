import ChatEngine
import ChatMedia
import ChatModel
import FanOut
import NodeFeatures
import Platform
import RaftCore
import Replication
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// What a node knows of its cluster, and what it tells of itself by that.
struct ContactTests {
    @Test("A node without the others is not ready, and is again when one is back")
    func cutOff() {
        let cluster = SimulatedCluster.started(seed: 21)
        #expect(cluster.run { cluster.node(3)?.meters.isReady == true })
        cluster.kill(1)
        cluster.kill(2)
        #expect(cluster.run { cluster.node(3)?.meters.isReady == false })
        cluster.start(2)
        #expect(cluster.run { cluster.node(3)?.meters.isReady == true })
    }

    @Test("A wiped node finds one who joined after its configuration was written, and leads")
    func joiner() {
        let cluster = SimulatedCluster.started(seed: 22)
        add(4, to: cluster)
        #expect(cluster.run { cluster.isReady(4) })
        let leads = cluster.run {
            let leader = cluster.node(2)?.store.replicator.leader(of: ShardMap.meta)
            return leader.map { ReplicaName.node(of: $0) } == 4
        }
        #expect(leads, "the placement has node 4 lead the meta shard")
        cluster.wipe(1)
        cluster.boot(1)
        #expect(cluster.node(1)?.store.cluster.map.nodes.map(\.number) == [1, 2, 3, 4])
    }

    @Test("A node that is removed leaves its groups first, and hears of both")
    func removed() throws {
        let cluster = SimulatedCluster.started(seed: 23)
        try remove(3, from: cluster)
        #expect(cluster.run { cluster.node(3)?.meters.isReady == false })
        #expect(cluster.run { cluster.node(3)?.store.cluster.map.nodes.map(\.number) == [1, 2] })
        #expect(cluster.incidents.value.contains { $0.contains("is leaving the cluster") })
        #expect(cluster.incidents.value.contains { $0.contains("was removed from the cluster") })
        #expect(Self.voters(cluster, seenBy: 1).allSatisfy { $0 == [1, 2] })
    }

    @Test("A node that leaves is not ready first, and keeps its replicas for those it serves")
    func removedWhileServing() throws {
        let cluster = SimulatedCluster.started(seed: 27)
        let node = try #require(cluster.node(3))
        let socket = SessionEndpoint(loop: Inbox(), slot: 1)
        node.ports.sockets.tell(.attach(Self.somebody), from: socket)
        cluster.pass(seconds: 2)
        try remove(3, from: cluster)
        #expect(cluster.run { !node.meters.isReady })
        #expect(node.reports.whatIsAwaited == "leaves the cluster")
        cluster.pass(seconds: 10)
        #expect(Self.voters(cluster, seenBy: 1).allSatisfy { $0 == [1, 2, 3] })
        #expect(
            try #require(cluster.call(3) { $0.signIns.devices(Self.somebody, answer: $1) })
                .get().isEmpty)
        node.ports.sockets.tell(.detach(isClean: true), from: socket)
        #expect(cluster.run { cluster.node(1)?.store.cluster.map.nodes.map(\.number) == [1, 2] })
        // Nobody waits for an answer that can't come.
        let before = cluster.scheduler.clock.monotonicNanoseconds()
        let late = cluster.call(3) { $0.signIns.devices(Self.somebody, answer: $1) }
        #expect(throws: ServiceError.self) { try late?.get() }
        #expect(cluster.scheduler.clock.monotonicNanoseconds() - before < 100_000_000)
    }

    @Test("A client that does not go keeps a node from leaving for 20 seconds at most")
    func removedWithClinger() throws {
        let cluster = SimulatedCluster.started(seed: 28)
        cluster.node(3)?.ports.sockets.tell(
            .attach(Self.somebody), from: SessionEndpoint(loop: Inbox(), slot: 1))
        try remove(3, from: cluster)
        cluster.pass(seconds: 30)
        #expect(cluster.node(1)?.store.cluster.map.nodes.map(\.number) == [1, 2])
    }

    @Test("Of two nodes one can be removed: its votes count until the groups have changed")
    func twoToOne() throws {
        let cluster = SimulatedCluster.started(seed: 24)
        try remove(3, from: cluster)
        #expect(cluster.run { cluster.node(1)?.store.cluster.map.nodes.count == 2 })
        cluster.kill(3)
        try remove(2, from: cluster)
        #expect(cluster.run { cluster.node(1)?.store.cluster.map.nodes.map(\.number) == [1] })
        cluster.kill(2)
        #expect(Self.voters(cluster, seenBy: 1).allSatisfy { $0 == [1] })
        #expect(cluster.run { cluster.node(1)?.store.leadership.count == 3 })
    }

    @Test("A removal that leaves no majority is refused, and so are two at a time")
    func refusals() throws {
        let cluster = SimulatedCluster.started(seed: 25)
        cluster.kill(3)
        #expect(cluster.run { cluster.node(1)?.store.cluster.isConnected(3) == false })
        #expect(throws: ServiceError.self) { try remove(2, from: cluster) }
        try remove(3, from: cluster)
        #expect(throws: ServiceError.self) { try remove(2, from: cluster) }
        #expect(cluster.run { cluster.node(2)?.store.cluster.map.nodes.map(\.number) == [1, 2] })
    }

    @Test("Nobody takes the place of a node that is alive, or a number twice")
    func replacements() throws {
        let cluster = SimulatedCluster.started(seed: 26)
        let elsewhere = ClusterMap.Node(number: 2, peerAddress: "other:1", url: "")
        #expect(
            cluster.call(1) { $0.membership.replaceNode(elsewhere, answer: $1) }?.error?.code
                == .conflict)
        #expect(
            cluster.call(1) { $0.membership.addNode(elsewhere, answer: $1) }?.error?.code
                == .conflict)
        let nobody = ClusterMap.Node(number: 9, peerAddress: "n9:1", url: "")
        #expect(
            cluster.call(1) { $0.membership.replaceNode(nobody, answer: $1) }?.error?.code
                == .notFound)
        cluster.kill(2)
        #expect(cluster.run { cluster.node(1)?.store.cluster.isConnected(2) == false })
        #expect(
            cluster.call(1) { $0.membership.replaceNode(elsewhere, answer: $1) }?.error?.code == nil
        )
        #expect(cluster.run { cluster.node(3)?.store.cluster.map.epoch == 2 })
    }

    private static let somebody = Identity(
        user: UserID(high: 1, low: 9), device: DeviceID(high: 1, low: 1), expiresAtMs: .max)

    private func remove(_ number: NodeNumber, from cluster: SimulatedCluster) throws {
        #expect(cluster.run { cluster.node(1)?.media.report(of: 1)?.isFilled == true })
        try #require(cluster.call(1) { $0.membership.removeNode(number, answer: $1) }).get()
    }

    /// The nodes that vote in each shard, as decided.
    private static func voters(
        _ cluster: SimulatedCluster, seenBy number: NodeNumber
    ) -> [[NodeNumber]] {
        cluster.shards.map { shard in
            guard let replica = cluster.node(number)?.store.replicator.replica(of: shard) else {
                return []
            }
            return replica.configuration(at: replica.commitIndex).voters.map {
                ReplicaName.node(of: $0)
            }.sorted()
        }
    }

    private func add(_ number: NodeNumber, to cluster: SimulatedCluster) {
        cluster.wipe(number)
        cluster.start(number)
        let node = ClusterMap.Node(number: number, peerAddress: "n\(number):1", url: "")
        let answer: Result<Void, ServiceError>? = cluster.call(1) {
            $0.membership.addNode(node, answer: $1)
        }
        #expect((try? answer?.get()) != nil)
    }
}
