import ChatModel
import Replication
import Testing

@testable import ClusterControl
@testable import ShardStore

/// Where the files of each shard go.
@Suite struct SpreadPlannerTests {
    /// 16,384 slots with a megabyte each, at first on the nodes 1 to 3.
    private struct Cluster {
        static let total: UInt64 = 1 << 34

        var map: ClusterMap
        var sets = [ReplicaSet(shard: 1, firstSlot: Slot(rawValue: 0), voters: [1, 2, 3])]
        var capacities: [NodeNumber: UInt64] = [:]
        var lost: Set<NodeNumber> = []

        init(nodes: NodeNumber, hasZones: Bool = false) {
            map = ClusterMap(
                epoch: 2,
                nodes: (1...nodes).map {
                    .init(
                        number: $0, peerAddress: "", url: "",
                        site: Site(region: "", zone: hasZones ? "z\($0 % 3)" : ""))
                })
            for node in 1...nodes { capacities[node] = 2 * Self.total }
        }

        static func bytes(_ slots: ClosedRange<Slot>) -> UInt64 {
            UInt64(slots.upperBound.rawValue - slots.lowerBound.rawValue + 1) << 20
        }

        var planner: SpreadPlanner {
            SpreadPlanner(
                sets, rules: SetRules(map, lost: lost), capacities: capacities,
                fileBytes: Self.bytes)
        }

        mutating func settle() {
            while let (_, slot) = planner.usefulSplit {
                sets.divide(at: slot, for: UInt32(sets.count + 1))
            }
            sets = planner.sets
        }

        func share(of node: NodeNumber) -> Double {
            Double(
                sets.indices.filter { sets[$0].voters.contains(node) }.map(sets.slots).map(
                    Self.bytes
                ).reduce(0, +)) / Double(Self.total)
        }
    }

    @Test("Three nodes neither split nor move, whatever their disks")
    func three() {
        var cluster = Cluster(nodes: 3)
        cluster.capacities[2] = Cluster.total
        #expect(cluster.planner.steps.isEmpty && cluster.planner.usefulSplit == nil)
    }

    @Test("A cluster that grows node by node stays near an even share, and then rests")
    func growth() {
        var sets = Cluster(nodes: 3).sets
        for count in 4...16 as ClosedRange<NodeNumber> {
            var cluster = Cluster(nodes: count)
            cluster.sets = sets
            cluster.settle()
            sets = cluster.sets
            let shares = (1...count).map { cluster.share(of: $0) * Double(count) / 3 }
            #expect(
                shares.allSatisfy { (count == 6 ? 0.99...1.01 : 0.6...1.3).contains($0) },
                "\(count): \(shares)")
            #expect(cluster.planner.steps.isEmpty && cluster.planner.usefulSplit == nil, "\(count)")
            #expect(sets.count <= 3 * count)
        }
    }

    @Test("Every set keeps one node in each zone")
    func zones() {
        var cluster = Cluster(nodes: 7, hasZones: true)
        cluster.settle()
        #expect(cluster.sets.allSatisfy { Set($0.voters.map { $0 % 3 }).count == 3 })
        #expect((1...7).allSatisfy { cluster.share(of: $0) <= 0.5 })
    }

    @Test("A lost node is replaced, and one that is only away is left alone")
    func replacement() {
        var cluster = Cluster(nodes: 6)
        cluster.settle()
        #expect(cluster.sets.count == 2)
        cluster.capacities[2] = nil
        #expect(cluster.planner.steps.isEmpty && cluster.planner.usefulSplit == nil)
        cluster.lost = [2]
        #expect(cluster.planner.steps.map(\.isRepair) == [true])
        cluster.settle()
        #expect(cluster.share(of: 2) == 0)
    }

    @Test("Room is reserved for all steps together")
    func room() {
        var cluster = Cluster(nodes: 4)
        cluster.sets.divide(at: Slot(rawValue: 8_192), for: 2)
        cluster.map.nodes[0].isLeaving = true
        cluster.capacities[4] = Cluster.total * 3 / 4
        #expect(cluster.planner.sets.map(\.voters) == [[2, 3, 4], [1, 2, 3]])
    }
}
