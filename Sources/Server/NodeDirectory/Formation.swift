package import ChatModel
package import Platform
package import Replication
import ShardStore

/// What the nodes of a cluster agreed on when it began.
package struct Formation: Equatable, Sendable {
    /// A node that was there.
    package struct Founder: Equatable, Sendable {
        package let number: NodeNumber
        package let incarnation: UInt64

        package init(number: NodeNumber, incarnation: UInt64) {
            self.number = number
            self.incarnation = incarnation
        }
    }

    /// 16 random bytes.
    package let cluster: [UInt8]
    /// What clients see; changes after a restore.
    package var epoch: UInt64
    /// What it signed with in the beginning, see ``CurrentKey``; the same on all nodes.
    package let key: [UInt8]
    /// The secret of ``Names``, 32 bytes; nil in clusters of the first releases.
    package let names: [UInt8]?
    /// The first members of every group, ascending by number.
    package let founders: [Founder]
    package let dataShards: UInt32
    /// The level that the programs of all first nodes knew, if that was 5 or more. The cluster
    /// begins there, also if one of them is lost before anything is written.
    package var level: ShardLevel?

    /// Clusters of the first releases have so many, and do not say so.
    package static let firstDataShards: UInt32 = 16

    /// A cluster that begins now.
    package init(founders: [Founder], dataShards: UInt32, random: any RandomSource) {
        self.init(
            cluster: random.bytes(16), epoch: 1, key: random.bytes(32), names: random.bytes(32),
            founders: founders.sorted { $0.number < $1.number }, dataShards: dataShards)
    }

    package init(
        cluster: [UInt8], epoch: UInt64, key: [UInt8], names: [UInt8]? = nil, founders: [Founder],
        dataShards: UInt32 = firstDataShards
    ) {
        self.cluster = cluster
        self.epoch = epoch
        self.key = key
        self.names = names
        self.founders = founders
        self.dataShards = dataShards
    }

    /// The number of data shards as files and frames have it.
    package var storedShards: UInt16 { dataShards == Self.firstDataShards ? 0 : UInt16(dataShards) }

    /// Nil when there cannot be so many.
    package static func dataShards(stored: UInt16) -> UInt32? {
        stored == 0 ? firstDataShards : stored <= 255 ? UInt32(stored) : nil
    }
}
