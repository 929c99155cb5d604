import Bytes
import ClusterModel
package import RaftCore
package import Replication

/// The applied position of each shard, as opaque bytes in the tree's manifest. They share a record
/// with the tables of the cut, so rows and positions become durable together.
///
/// The tables hold exactly the shard's log up to the applied index, and replay starts after it. At
/// recovery these positions take precedence over the log.
///
/// Layout: docs/formats/cut-state.md.
package enum CutStateFormat {
    static let version: UInt8 = 2
    /// Written once the node has been without some shard.
    private static let versionWithVacancies: UInt8 = 3

    /// The bytes of the shards' positions, which ascend by shard.
    package static func encode(_ positions: [ShardPosition]) -> [UInt8] {
        var writer = ByteWriter(capacity: 2 + positions.count * 24)
        let hasVacancies = positions.contains { $0.generation > 0 || $0.isVacant }
        writer.write(hasVacancies ? versionWithVacancies : version)
        writer.write(varint: UInt64(positions.count))
        for position in positions {
            writer.write(varint: UInt64(position.shard))
            writer.write(varint: position.replica)
            writer.write(varint: position.index)
            writer.write(varint: position.term)
            writer.write(fixed: position.hash)
            writer.write(prefixed: position.configuration.encoded())
            guard hasVacancies else { continue }
            writer.write(varint: position.generation)
            writer.write(flag: position.isVacant)
        }
        return writer.bytes
    }

    /// The positions of the bytes; throws ``DecodeError`` when they are not a cut's state.
    package static func decode(_ bytes: [UInt8]) throws -> [ShardPosition] {
        try ByteReader.readAll(bytes) { reader in
            let found = try reader.readByte()
            guard found == version || found == versionWithVacancies else {
                throw DecodeError.invalid(offset: 0, what: "cut state version")
            }
            var positions: [ShardPosition] = []
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                let start = reader.offset
                guard let shard = GroupID(exactly: try reader.readVarint()) else {
                    throw DecodeError.invalid(offset: start, what: "shard")
                }
                let (replica, index) = (try reader.readVarint(), try reader.readVarint())
                let (term, hash) = (try reader.readVarint(), try reader.readFixed(UInt64.self))
                guard let configuration = Configuration.decode(try reader.readPrefixedBytes())
                else { throw DecodeError.invalid(offset: start, what: "configuration") }
                var position = ShardPosition(
                    shard: shard, replica: replica, index: index, term: term, hash: hash,
                    configuration: configuration)
                if found == versionWithVacancies {
                    position.generation = try reader.readCounter()
                    position.isVacant = try reader.readFlag()
                }
                let isEmpty = position.index == 0
                guard position.replica != 0, positions.last.map({ $0.shard < shard }) ?? true,
                    isEmpty ? position.term == 0 && position.hash == 0 : !position.isVacant
                else { throw DecodeError.invalid(offset: start, what: "shard position") }
                positions.append(position)
            }
            return positions
        }
    }
}

/// How far one shard's state machine has come.
package struct ShardPosition: Equatable, Sendable {
    /// The shard: its Raft group.
    package let shard: GroupID
    /// Its placement on this node.
    package var replica: ReplicaID
    /// The last applied entry.
    package var index: LogIndex
    /// Its term.
    package var term: Term
    /// XXH3-64 chain over the applied write batches.
    package var hash: UInt64
    /// Who is in the group as of that entry.
    package var configuration: Configuration
    /// Rises whenever the node drops its replica; see ``ReplicaName/successor(of:generation:)``.
    package var generation: UInt64 = 0
    /// The node has no rows of the shard but the list of its splits.
    package var isVacant = false

    package init(
        shard: GroupID, replica: ReplicaID, index: LogIndex = 0, term: Term = 0, hash: UInt64 = 0,
        configuration: Configuration
    ) {
        self.shard = shard
        self.replica = replica
        self.index = index
        self.term = term
        self.hash = hash
        self.configuration = configuration
    }

    var groupStart: GroupStart {
        GroupStart(
            group: shard, replica: ReplicaName.successor(of: replica, generation: generation),
            appliedIndex: index, appliedTerm: term,
            configuration: configuration)
    }
}
