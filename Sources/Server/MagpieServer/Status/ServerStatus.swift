import Bytes
package import ChatMedia
import ChatNode
import ClusterControl
import Session
import ShardStore

/// `GET /status`: a node's figures, and the cluster as that node sees it.
package struct ServerStatus: Codable, Sendable {
    /// The release that the node runs.
    package let version: String
    let node: String
    let epoch: QuotedInteger
    let durability: String
    /// Whether the node serves clients.
    package let ready: Bool
    let startedMs: QuotedInteger
    let serverTimeMs: QuotedInteger
    /// How many WebSockets are open.
    package let sockets: Int
    let commandsApplied: QuotedInteger
    let entriesApplied: QuotedInteger
    let memtableBytes: Int
    let levels: [StorageStatus.Level]
    let disk: StorageStatus.Disk
    let scrub: StorageStatus.Scrub
    let quarantined: [StorageStatus.Quarantined]
    let search: SearchStatus
    /// How the node's files stand.
    package let media: MediaReport
    /// The node's number.
    package let clusterNode: UInt16
    let groupsLed: Int
    /// All nodes of the cluster.
    package let nodes: [NodeStatus]
    /// All shards; none while the node starts.
    package let shards: [ShardStatus]
    /// A sentence for each shard that is down, if any is.
    package let outages: [String]?
    /// A sentence for each setting in which nodes differ, if any does.
    package let disagreements: [String]?
    /// The level of the rules that all nodes know; nil from a node of 0.5.0.
    package let level: UInt8?

    init(
        _ figures: NodeFigures, forOperator: Bool, disagreements: [String] = [],
        level: UInt8? = nil
    ) {
        self.disagreements = forOperator && !disagreements.isEmpty ? disagreements : nil
        self.level = level
        let storage = figures.storage
        version = Release.version
        node = figures.facts.id
        epoch = QuotedInteger(figures.facts.epoch)
        durability = "quorum-sync"
        ready = figures.isReady
        startedMs = QuotedInteger(figures.startedMs)
        serverTimeMs = QuotedInteger(figures.nowMs)
        sockets = figures.sockets
        commandsApplied = QuotedInteger(figures.store.commands)
        entriesApplied = QuotedInteger(figures.store.entries)
        memtableBytes = storage.memtableBytes
        levels = storage.levels.map { StorageStatus.Level(tables: $0.tables, bytes: $0.bytes) }
        disk = StorageStatus.Disk(storage.disk)
        scrub = StorageStatus.Scrub(storage.scrub)
        quarantined = storage.quarantined.map(StorageStatus.Quarantined.init)
        search = SearchStatus(figures.search)
        media = figures.media
        clusterNode = figures.number
        groupsLed = figures.groupsLed
        nodes = figures.nodes.map { NodeStatus($0, forOperator: forOperator) }
        shards = ShardList(figures.shards).shards
        outages = figures.downShards.isEmpty ? nil : figures.downShards.map(\.outage)
    }
}
