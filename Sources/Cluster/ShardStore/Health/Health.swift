package import Bytes
import ClusterModel
package import Replication

/// What a node can do at present: sync, reach its peers, and take writes. Each node judges itself,
/// and tells the others with its ``Gossip``.
///
/// Layout: docs/formats/peer-frames.md.
package struct Health: Equatable, Sendable {
    /// How long the syncs of the log take.
    package enum Disk: UInt8, Sendable {
        case sound
        /// A sync has lately taken a second.
        case slow
        /// A sync has taken several seconds, and the disk has not been sound for long since.
        case hanging
    }

    /// Voters of a shard that came back without their data, and were needed for its majority.
    package struct LostVotes: Equatable, Sendable {
        package let shard: ShardID
        package let nodes: [NodeNumber]
    }

    package var disk: Disk = .sound
    /// The node refuses new messages for want of room or descriptors.
    package var isFull: Bool = false
    /// The node reaches the leaders of all shards that it cannot do without.
    package var isInTouch: Bool = true
    /// The peers to which the node has a channel, ascending.
    package var reached: [NodeNumber] = []
    /// The peers that others reach, and that this node has not reached for some time.
    package var missed: [NodeNumber] = []
    package var lostVotes: [LostVotes] = []

    package init() {}

    /// Whether the node is a good place for clients and for leaderships.
    package var takesWrites: Bool { !isFull && disk != .hanging }
}

extension Health: Portable {
    package init(from reader: inout ByteReader) throws {
        let offset = reader.offset
        guard let disk = Disk(rawValue: try reader.readByte()) else {
            throw DecodeError.invalid(offset: offset, what: "state of a disk")
        }
        self.disk = disk
        (isFull, isInTouch) = (try reader.readFlag(), try reader.readFlag())
        (reached, missed) = (try reader.readNodes(), try reader.readNodes())
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            lostVotes.append(
                LostVotes(shard: try reader.readShard(), nodes: try reader.readNodes()))
        }
    }

    /// Appends the fields in the order of their declaration.
    package func write(to writer: inout ByteWriter) {
        writer.write(disk.rawValue)
        writer.write(flag: isFull)
        writer.write(flag: isInTouch)
        for nodes in [reached, missed] { writer.write(varints: nodes.map(UInt64.init)) }
        writer.write(varint: UInt64(lostVotes.count))
        for loss in lostVotes {
            writer.write(shard: loss.shard)
            writer.write(varints: loss.nodes.map(UInt64.init))
        }
    }
}

extension ByteReader {
    fileprivate mutating func readNodes() throws -> [NodeNumber] {
        try (0..<readCount(max: remaining)).map { _ in
            NodeNumber(try readCount(max: Int(NodeNumber.max)))
        }
    }
}
