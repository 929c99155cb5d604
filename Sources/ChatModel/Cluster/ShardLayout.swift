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
    /// Ascending. All shards have the same, since the loss of any shard stops the cluster.
    package var voters: [UInt16]
    /// In the order of the shards.
    package var leaders: [Leader]

    package init(voters: [UInt16] = [], leaders: [Leader] = []) {
        self.voters = voters
        self.leaders = leaders
    }

    init(from reader: inout ByteReader, nodes: [UInt16]) throws(DecodeError) {
        self.init()
        policy = try PlacementPolicy(reading: &reader)
        for _ in 0..<(try reader.readCount(max: Self.votersMax)) {
            voters.append(try Self.readNode(&reader, among: nodes.filter { $0 > voters.last ?? 0 }))
        }
        guard !voters.isEmpty else { throw .invalid(offset: reader.offset - 1, what: "voters") }
        for _ in 0..<(try reader.readCount(max: reader.remaining / 2)) {
            let node = try Self.readNode(&reader, among: voters)
            leaders.append(Leader(node: node, isPinned: try reader.readFlag()))
        }
    }

    private static func readNode(_ reader: inout ByteReader, among nodes: [UInt16])
        throws(DecodeError) -> UInt16
    {
        let start = reader.offset
        guard let node = UInt16(exactly: try reader.readVarint()), nodes.contains(node) else {
            throw .invalid(offset: start, what: "node of a layout")
        }
        return node
    }

    func write(to writer: inout ByteWriter) {
        policy.write(to: &writer)
        writer.write(varint: UInt64(voters.count))
        for voter in voters { writer.write(varint: UInt64(voter)) }
        writer.write(varint: UInt64(leaders.count))
        for leader in leaders {
            writer.write(varint: UInt64(leader.node))
            writer.write(flag: leader.isPinned)
        }
    }
}
