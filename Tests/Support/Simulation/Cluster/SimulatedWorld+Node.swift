import BlobStore
import Bytes
import ChatMedia
import ChatModel
import NodeCore
import Platform
import Secrets
import ShardStore

// What a process is told: the production node over simulated seams.
extension SimulatedWorld {
    /// The configuration of a member, small enough that tables, cuts and segments come often.
    func configuration(of member: SimulatedMember) -> NodeConfiguration {
        var configuration = NodeConfiguration(directory: "/magpie")
        configuration.passwordCost = .weak
        configuration.segmentBytes = options.segmentBytes
        configuration.pinnedSegmentsMax = 8
        configuration.memoryBudget = options.memoryBudget
        configuration.limits.isRateLimited = false
        configuration.pools.reads = 1
        configuration.pools.searches = 1
        configuration.pools.hashes = 1
        if options.hasLargePools { configuration.pools = PoolSizes(cores: 32, megabytes: 65_536) }
        if options.seed % 2 == 1 { configuration.pools.hasLiveLane = true }
        configuration.dataShards = options.dataShards
        configuration.searchTailEventsMax = options.searchTailEvents
        configuration.newestLevel = member.program
        configuration.tick = .milliseconds(options.tickMs)
        configuration.volumes = BlobStoreOptions(volumeBytes: 16 << 10, sharedBytesMax: 4 << 10)
        configuration.media.pieceBytes = 2 << 10
        if let rate = member.fileBytesPerSecond { configuration.media.bytesPerSecond = rate }
        configuration.media.holdMs = 4_000
        configuration.media.graceMs = 6_000
        configuration.media.unsentMs = 20_000
        configuration.media.reclaimPauseMs = 2_000
        configuration.media.purgeMs = 30_000
        configuration.retentionPauseMs = 4_000
        configuration.receivedGraceMs = 5_000
        if options.nodes > 1 {
            configuration.cluster = ClusterConfiguration(
                name: "simulated", node: member.number,
                nodes: network.numbers.map {
                    ClusterMap.Node(
                        number: $0, peerAddress: "node\($0):1", url: "",
                        site: zones?.site(of: $0) ?? Site())
                })
        }
        return configuration
    }

    /// The world as a process of a member sees it.
    func seams(
        of member: SimulatedMember, on machine: SimulatedMachine, _ port: PeerPort
    ) -> NodeSeams {
        let seed = options.seed ^ UInt64(member.number) &* 0x9E37_79B9 ^ member.lives &<< 40
        return NodeSeams(
            fileSystem: member.disk, clock: member.clock, random: SimulatedRandom(seed: seed),
            scheduler: machine, peers: port)
    }
}
