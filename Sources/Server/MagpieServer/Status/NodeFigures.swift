import ChatMedia
import ChatModel
import ChatSearch
import ClusterControl
import Gateway
import NodeFeatures
import Session
import ShardStore

/// What a node reports about itself: the source of `/status` and `/metrics`.
struct NodeFigures {
    var facts: NodeFacts
    var number: UInt16
    var startedMs: Milliseconds
    var nowMs: Milliseconds
    var isReady: Bool
    var groupsLed: Int
    var sockets: Int
    var deliveries: Int
    var incidents: UInt64
    var store: StoreMeters
    var storage: StorageReport
    var search: SearchReport
    var media: MediaReport
    var push: PushReport
    var nodes: [NodeReport]
    var shards: [ShardReport]
    var pages: (hits: UInt64, misses: UInt64, shared: UInt64)
    var refusals: [(limit: String, count: UInt64)]
    var gateway: GatewayFigures
    var hasBackupFailed: Bool
    var load = LoadReport()
    var presenceRecords = 0
    var relays: [RelayList.Relay] = []
    var bots = BotStatus()
    var downShards: [ShardReport] = []

    /// `/metrics`, in the Prometheus text format.
    var metrics: String {
        var lines = MetricLines()
        lines.add("sockets", "Live WebSocket sessions.", sockets)
        lines.count("commands_applied_total", "Commands applied.", store.commands)
        lines.count("log_entries_applied_total", "Log entries applied.", store.entries)
        lines.count("deliveries_total", "Events handed to sockets.", deliveries)
        lines.count("incidents_total", "Internal errors told to clients.", incidents)
        lines.add(
            "memtable_bytes", "Bytes in the memtable that takes writes.", storage.memtableBytes)
        lines.add(
            "table_bytes", "Bytes in sorted tables.", storage.levels.reduce(0) { $0 + $1.bytes })
        lines.text += StorageStatus.metrics(storage)
        lines.text += SearchStatus.metrics(search)
        lines.text += media.metrics
        lines.text += PushStatus.metrics(push)
        lines.text += bots.metrics
        lines.count("frames_received_total", "WebSocket frames in.", gateway.framesReceived)
        lines.count("frames_refused_total", "Those refused by a limit.", gateway.framesRefused)
        lines.count("frames_sent_total", "WebSocket frames out.", gateway.framesSent)
        lines.count("sent_bytes_total", "Bytes of those.", gateway.bytesSent)
        lines.count(
            "events_dropped_total", "Events that a busy event loop dropped.", gateway.eventsDropped)
        lines.count(
            "commands_refused_total", "Commands refused because writes came faster than tables.",
            store.refusals)
        addLogTurns(to: &lines)
        lines.count("page_hits_total", "Newest pages served from memory.", pages.hits)
        lines.count("page_misses_total", "Newest pages looked up in the rows.", pages.misses)
        lines.count("page_shared_total", "Readers that shared another one's look-up.", pages.shared)
        lines.text += ShardStatus.metrics(shards)
        addHealth(to: &lines)
        lines.add("nodes", "Nodes in the cluster.", nodes.count)
        lines.add("presence_records", "Users whose presence this node holds.", presenceRecords)
        lines.add("relays", "Relays that are linked to this node.", relays.count)
        lines.add(
            "relayed_sockets", "Sessions at those relays.", relays.reduce(0) { $0 + $1.sockets })
        let ownLoad = nodes.first(where: \.isSelf)?.load ?? 0
        lines.text += LoadStatus.metrics(load, load: ownLoad, store: store)
        addRefusals(to: &lines)
        addCalls(to: &lines)
        lines.count(
            "peer_frames_dropped_total",
            "Frames of other nodes dropped because the node could not keep up.",
            store.peerFramesDropped)
        lines.add(
            "backup_failed", "1 when the last nightly backup failed, or lacks rows or files.",
            hasBackupFailed ? 1 : 0)
        lines.add("ready", "1 when the node serves.", isReady ? 1 : 0)
        return lines.text
    }

    private func addHealth(to lines: inout MetricLines) {
        let own = nodes.first(where: \.isSelf)?.health ?? Health()
        lines.add("shards_down", "Shards that have no majority within reach.", downShards.count)
        lines.add("disk_hanging", "1 while syncs take seconds.", own.disk == .hanging ? 1 : 0)
        lines.add("links_broken", "Nodes that others reach, and this one not.", own.missed.count)
    }

    private func addLogTurns(to lines: inout MetricLines) {
        let (total, longest) = (store.logTurnMicroseconds, store.logTurnMicrosecondsMax)
        lines.count(
            "log_turns_total", "Turns of the log: one write and one sync each.", store.logTurns)
        lines.seconds(
            "log_turn_seconds_total", "Time that they took.", Double(total) / 1e6, kind: "counter")
        lines.seconds("log_turn_max_seconds", "The longest since the start.", Double(longest) / 1e6)
    }

    /// What the limits refused, by what there was too much of.
    private func addCalls(to lines: inout MetricLines) {
        let relay = gateway.calls
        lines.add("calls", "Calls that have an allocation at this node's relay.", relay.calls)
        lines.add("call_allocations", "TURN allocations of those calls.", relay.allocations)
        lines.count("call_packets_total", "Packets that the relay has passed on.", relay.packets)
        lines.count("call_bytes_total", "Bytes of those.", relay.bytes)
        lines.count(
            "call_dropped_total", "Packets beyond a rate, or for a slow receiver.", relay.dropped)
        lines.count(
            "call_refused_total", "Refused TURN requests and malformed packets.", relay.refused)
    }

    private func addRefusals(to lines: inout MetricLines) {
        lines.start("refused_total", "Requests and connections refused by a limit.", "counter")
        let atGateway = [
            ("connections", gateway.connectionsRefused), ("requests", gateway.requestsRefused),
            ("all_connections", gateway.connectionsWithoutRoom),
            ("memory", gateway.connectionsWithoutMemory),
        ]
        for (limit, count) in refusals + atGateway { lines.add(count, #"limit="\#(limit)""#) }
    }
}
