import ChatMedia
import ChatModel
import ClusterControl
import Gateway
import NodeCore
import NodeFeatures
import Platform
import Session
import ShardStore
import SlackAPI
import Synchronization

/// Gathers what the parts of a server report, for `/status`, `/metrics` and the Server page.
struct StatusSource: Sendable {
    let reports: NodeReports
    let meters: NodeMeters
    let rules: RulesInForce
    let pushes: Pushes
    let botEvents: BotEvents
    let bots: BotWiring?
    let gateway: Gateway
    let certificate: TLSCertificates?
    let nightly: NightlyBackup?
    let copies: SideCopies?
    let providerWarning: @Sendable () -> String?
    let directory: String
    /// Where people reach the server from elsewhere, when that is known.
    let outsideURL: String?
    let clock: any Clock
    let startedMs: Milliseconds

    var isReady: Bool { meters.isReady && !meters.isStopping.load(ordering: .relaxed) }

    var figures: NodeFigures {
        NodeFigures(
            facts: rules.facts, number: reports.clusterNode, startedMs: startedMs,
            nowMs: clock.wallMilliseconds(), isReady: isReady, groupsLed: reports.groupsLed,
            sockets: meters.sockets.load(ordering: .relaxed),
            deliveries: meters.deliveries.load(ordering: .relaxed),
            incidents: meters.incidents.load(ordering: .relaxed), store: reports.storeMeters,
            storage: reports.storage(), search: reports.search(), media: reports.files(),
            push: pushes.report, nodes: reports.nodes(), shards: reports.shards(),
            pages: reports.pageCounts, refusals: reports.refusals, gateway: gateway.figures,
            hasBackupFailed: nightly?.status.map { $0.failure != nil || $0.isLacking } ?? false,
            load: reports.load(), presenceRecords: meters.presenceRecords.load(ordering: .relaxed),
            relays: gateway.relays.relays,
            bots: BotStatus(
                report: botEvents.report, requests: bots?.service?.requests ?? ([:], [:])),
            downShards: reports.downShards())
    }

    func overview() async -> ServerOverview {
        let found = (try? await copies?.refreshed()) ?? []
        let storage = reports.storage()
        return ServerOverview(
            nowMs: clock.wallMilliseconds(), registration: rules.strictest.registration,
            nodes: reports.nodes(), disk: storage.disk, corruptTables: storage.quarantined.count,
            lastBackupMs: await ServerOverview.lastBackupMs(in: directory),
            certificate: certificate?.shown.validity, providerWarning: providerWarning(),
            nightly: nightly?.status, placeWarnings: nightly?.places.warnings ?? [],
            copies: found, node: copies?.node, outsideURL: outsideURL,
            load: reports.loadOfAllShards(),
            downShards: reports.downShards(), disagreements: rules.disagreements,
            shortages: gateway.warnings)
    }
}
