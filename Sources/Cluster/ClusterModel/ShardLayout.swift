import Bytes

/// Who should vote and who should lead, as the planner has decided. All other nodes are learners.
package struct ShardLayout: Equatable, Sendable {
    /// The node that should lead a shard.
    package struct Leader: Equatable, Sendable {
        /// One of the voters.
        package var node: UInt16
        /// An operator chose it, so it stays for as long as it votes.
        package var isPinned: Bool

        package init(node: UInt16, isPinned: Bool = false) {
            self.node = node
            self.isPinned = isPinned
        }
    }

    /// The most voters of a shard, and so the most founders of a cluster.
    package static let votersMax = 5

    /// What the operator asked for.
    package var policy = PlacementPolicy()
    /// Ascending. They vote in the meta shard, and without ``sets`` in all shards.
    package var voters: [UInt16]
    /// In the order of the shards.
    package var leaders: [Leader]
    /// Ascending by slot; empty while every node keeps every file.
    package var sets: [ReplicaSet] = []

    package init(voters: [UInt16] = [], leaders: [Leader] = []) {
        self.voters = voters
        self.leaders = leaders
    }

    /// Who should vote in a shard.
    package func voters(of shard: UInt32) -> [UInt16] {
        sets.first { $0.shard == shard }?.voters ?? voters
    }

    init(from reader: inout ByteReader, of map: ClusterMap) throws(DecodeError) {
        self.init()
        policy = try reader.read()
        for _ in 0..<(try reader.readCount(max: Self.votersMax)) {
            voters.append(try reader.readNode(among: map.staying.filter { $0 > voters.last ?? 0 }))
        }
        guard !voters.isEmpty else { throw .invalid(offset: reader.offset - 1, what: "voters") }
        for _ in 0..<(try reader.readCount(max: policy.spreadsFiles ? reader.remaining : 0)) {
            let start = reader.offset
            let set = try ReplicaSet(from: &reader, nodes: map.nodes.map(\.number))
            guard sets.last.map({ $0.firstSlot < set.firstSlot }) ?? (set.firstSlot.rawValue == 0)
            else { throw .invalid(offset: start, what: "first slot of a replica set") }
            sets.append(set)
        }
        for shard in 0..<(try reader.readCount(max: reader.remaining / 2)) {
            let node = try reader.readNode(among: voters(of: UInt32(shard)))
            leaders.append(Leader(node: node, isPinned: try reader.readFlag()))
        }
    }

    func write(to writer: inout ByteWriter) {
        policy.write(to: &writer)
        voters.write(to: &writer)
        writer.write(varint: UInt64(sets.count))
        for set in sets { set.write(to: &writer) }
        writer.write(varint: UInt64(leaders.count))
        for leader in leaders {
            writer.write(varint: UInt64(leader.node))
            writer.write(flag: leader.isPinned)
        }
    }
}

extension ByteReader {
    mutating func readNode(among nodes: [UInt16]) throws(DecodeError) -> UInt16 {
        let start = offset
        guard let node = UInt16(exactly: try readVarint()), nodes.contains(node) else {
            throw .invalid(offset: start, what: "node of a layout")
        }
        return node
    }
}
