import ChatMedia
import ChatModel
import ClusterControl
import Gateway
import LSMTree
import NodeCore
import NodeFeatures
import Platform
import Routing
import Session
import ShardStore
import WireProtocol

/// Hands each of the ``ClusterCalls`` to the part of the node that answers it.
struct ClusterAdmin: Sendable {
    private typealias Calls = ClusterCalls

    let nodeRoutes: Routes
    let registrations: Registrations
    let membership: Membership
    let placements: Placements
    let splits: Splits
    let keys: KeyChanger
    let store: ShardStore
    let media: MediaKeeper
    let status: StatusSource

    func addRoutes(to routes: inout Routes) {
        let reports = status.reports
        routes.onAsync(Calls.server) { _ in await summary() }
        routes.onAsync(Calls.nodes) { _ in NodeList(reports.nodes()) }
        routes.onAsync(Calls.shards) { _ in ShardList(reports.shards()) }
        routes.onAsync(Calls.relays) { _ in status.gateway.relays }
        routes.onAsync(Calls.load) { _ in
            LoadStatus(reports.loadOfAllShards(), nodes: reports.nodes())
        }
        routes.onAsync(Calls.hot) { _ in
            HotSpots(
                reports.loadOfAllShards(), nodes: reports.nodes(), relief: placements.relief,
                down: reports.downShards())
        }
        routes.onAsync(Calls.media) { _ in mediaList }
        routes.onAsync(Calls.verifyMedia) { _ in
            defer { media.verifyEverywhere() }
            return mediaList
        }
        routes.onAsync(Calls.searchFiles) { try await searchFiles(for: $0.input) }
        routes.onAsync(Calls.purge) { _ in
            store.purge()
            media.purge()
        }
        routes.onAsync(Calls.deleteCopy) { try await deleteCopy($0.input.0, of: $0.input.1) }
        routes.onAsync(Calls.flush) { _ in try await flush() }
        routes.onAsync(Calls.startBackup) { _ in
            if status.nightly?.backUpNow() == true { return }
            throw ServiceError(
                .conflict,
                "nightly backups are off, so the server knows no place: set \"backups\" in the "
                    + "settings file, or run 'magpie backup'")
        }
        routes.on(Calls.transfer) {
            placements.transfer(shard: $0.input.0, to: $0.input.1, answer: $1)
        }
        routes.onAsync(Calls.split) { call in
            NewShard(try await answer { splits.split(call.input.0, at: call.input.1, answer: $0) })
        }
        routes.on(Calls.addNode) { call, answer in
            let (number, at, site) = call.input
            let added = ClusterMap.Node(
                number: number, peerAddress: at.peer, url: at.url, site: site.applied(to: Site()))
            membership.addNode(added, answer: answer)
        }
        routes.on(Calls.replaceNode) { call, answer in
            let (number, at, site) = call.input
            let moved = ClusterMap.Node(number: number, peerAddress: at.peer, url: at.url)
            membership.replaceNode(moved, site: site, answer: answer)
        }
        routes.on(Calls.labelNode) { membership.labelNode($0.input.0, $0.input.1, answer: $1) }
        routes.on(Calls.removeNode) { membership.removeNode($0.input, answer: $1) }
        routes.on(Calls.setPlacement) { placements.change($0.input, answer: $1) }
        routes.onAsync(Calls.plan) { try placements.plan(without: $0.input) }
        routes.onAsync(Calls.newKey) { _ in try await keys.change() }
    }

    private func deleteCopy(_ name: String, of node: UInt16?) async throws {
        guard let copies = status.copies, node == nil || node == copies.node else {
            throw ServiceError(.conflict, "the copy is another node's: ask that node")
        }
        try await Blocking.run { try copies.delete(named: name) }
    }

    /// A follower first catches up. Without a majority, the node writes what it has.
    private func flush() async throws {
        await withCheckedContinuation { (caughtUp: CheckedContinuation<Void, Never>) in
            if !store.confirm(slots: nil, done: { _ in caughtUp.resume() }) { caughtUp.resume() }
        }
        try await answer { store.flush(answer: $0) }
    }

    private func summary() async -> ServerSummary {
        var overview = await status.overview()
        let state =
            (try? await answer { registrations.state(from: nil, answer: $0) })
            ?? RegistrationState()
        overview.registration = state.mode(setting: overview.registration)
        overview.isOpenOnlyLocally = status.rules.strictest.isOpenOnlyLocally
        return ServerSummary(overview)
    }

    private func searchFiles(for text: String) async throws -> ErasureFindings {
        guard ErasureSearch.bytesRange.contains(text.utf8.count) else {
            throw ServiceError(.invalidArgument, "the text must have 8 to 1,024 bytes")
        }
        let (directory, node) = (status.directory, status.copies?.node)
        let copies = try await status.copies?.refreshed() ?? []
        // The files are searched whole, also while no majority answers for the reports.
        let reports = (try? await reports(holding: text)) ?? []
        return try await Blocking.run {
            let search = ErasureSearch(
                for: text, in: directory, files: LinuxFileSystem(),
                isInstalled: store.tree.hasTable)
            return ErasureFindings(search, copies: copies, node: node, reports: reports)
        }
    }

    private func reports(holding text: String) async throws -> [ReportID] {
        var (found, listing): ([ReportID], Listing) = ([], Listing())
        repeat {
            let list = try await nodeRoutes.call(ModerationCalls.listReports, listing, by: nil)
            for report in list.items {
                let held = [report.reason, report.copy?.text ?? ""]
                if held.contains(where: { $0.utf8.firstRange(of: text.utf8) != nil }) {
                    found.append(report.id)
                }
            }
            listing.cursor = list.cursor
        } while listing.cursor != nil
        return found
    }

    private var mediaList: MediaList {
        MediaList(status.reports.nodes(), isSpread: !status.reports.clusterMap.replicaSets.isEmpty)
    }
}
