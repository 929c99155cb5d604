import Testing

@testable import MagpieBench

struct ContenderTests {
    @Test("Each number of shards is a turn of its own, and only the first stands beside the peers")
    func shards() {
        let all = ReplicationRun.contenders([.magpie, .etcd], shards: [1, 16])
        #expect(all.map(\.engine) == [.magpie, .magpie, .etcd])
        #expect(all.map(\.shards) == [1, 16, nil])
        #expect(all.map(\.endings) == [["", ", 1 shard"], [", 16 shards"], [""]])
        #expect(ReplicationRun.contenders([.magpie], shards: [1]).map(\.endings) == [[", 1 shard"]])
        #expect(ReplicationRun.contenders([.magpie], shards: [nil]).map(\.endings) == [[""]])
    }
}
