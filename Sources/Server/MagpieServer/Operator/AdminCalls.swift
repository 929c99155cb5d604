import ChatMedia
import ChatModel
import ClusterControl
import Gateway
import LSMTree
import NodeCore
import NodeFeatures
import Platform
import Session
import ShardStore

/// Hands each call of an operator to the part of the node that answers it.
struct AdminCalls: Sendable {
    let operators: any OperatorPort
    let programs: any ProgramAccountPort
    let registrations: any RegistrationPort
    let signIns: any SignInPort
    let membership: Membership
    let placements: Placements
    let splits: Splits
    let doorkeeper: Doorkeeper?
    let keys: KeyChanger
    let retention: RetentionCalls
    let store: ShardStore
    let media: MediaKeeper
    let status: StatusSource

    func administer(_ request: AdminRequest, by asker: Identity?) async throws -> AdminAnswer {
        switch request {
        case .inventory(let request):
            return .json(try await answer { operators.inventory(request, answer: $0) })
        case .people(let request):
            return .people(try await answer { operators.operate(request, by: asker, answer: $0) })
        case .programs(let request):
            return .programs(try await answer { programs.operate(request, by: asker, answer: $0) })
        case .server: return .json(await summary())
        case .nodes: return .json(NodeList(status.reports.nodes()))
        case .shards: return .json(ShardList(status.reports.shards()))
        case .relays: return .json(status.gateway.relays)
        case .load:
            return .json(
                LoadStatus(status.reports.loadOfAllShards(), nodes: status.reports.nodes()))
        case .hot:
            return .json(
                HotSpots(
                    status.reports.loadOfAllShards(), nodes: status.reports.nodes(),
                    relief: placements.relief, down: status.reports.downShards()))
        case .media: return .json(mediaList)
        case .verifyMedia:
            defer { media.verifyEverywhere() }
            return .json(mediaList)
        case .transfer(let shard, let number):
            try await answer { placements.transfer(shard: shard, to: number, answer: $0) }
        case .addNode(let number, let peer, let url, let site):
            let added = ClusterMap.Node(
                number: number, peerAddress: peer, url: url, site: site.applied(to: Site()))
            try await answer { membership.addNode(added, answer: $0) }
        case .replaceNode(let number, let peer, let url, let site):
            let moved = ClusterMap.Node(number: number, peerAddress: peer, url: url)
            try await answer { membership.replaceNode(moved, site: site, answer: $0) }
        case .joining(let request):
            guard let doorkeeper else { throw ServiceError(.notFound, "this node takes no joins") }
            return try await doorkeeper.administer(request)
        case .labelNode(let number, let site):
            try await answer { membership.labelNode(number, site, answer: $0) }
        case .placement(let change): try await answer { placements.change(change, answer: $0) }
        case .cluster(.split(let shard, let slot)):
            return .json(NewShard(try await answer { splits.split(shard, at: slot, answer: $0) }))
        case .plan(let node): return .json(try placements.plan(without: node))
        case .removeNode(let number):
            try await answer { membership.removeNode(number, answer: $0) }
        case .addUser(let name, let displayName):
            return .json(try await addUser(name, displayName))
        case .newKey: return .json(try await keys.change())
        case .searchFiles(let text): return .json(try await searchFiles(for: text))
        case .retention(let request): return try await administer(request)
        case .startBackup:
            guard status.nightly?.backUpNow() == true else {
                throw ServiceError(
                    .conflict,
                    "nightly backups are off, so the server knows no place: set \"backups\" in the "
                        + "settings file, or run 'magpie backup'")
            }
        case .deleteCopy(let name, let node): try await deleteCopy(name, of: node)
        case .flush: try await flush()
        case .purge:
            store.purge()
            media.purge()
        }
        return .json(AdminAnswer.Done())
    }

    private func administer(_ request: RetentionRequest) async throws -> AdminAnswer {
        switch request {
        case .forecast(let policy, let conversation, let cursor):
            let forecast = try await answer {
                retention.forecast(
                    of: policy, unexempting: conversation, cursor: cursor, answer: $0)
            }
            return .json(forecast)
        case .set(let policy, let delayMs):
            return .people(try await answer { retention.set(policy, delayMs: delayMs, answer: $0) })
        }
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
            let request = OperatorRequest.reports(listing)
            let part = try await answer { operators.operate(request, by: nil, answer: $0) }
            guard case .reports(let list) = part else { break }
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

    /// An account whose owner is to change the password. The device that comes with it is nobody's.
    private func addUser(_ name: String, _ displayName: String?) async throws -> FirstPassword {
        let password = operators.newPassword()
        var wish = Registration(
            username: name, password: password, displayName: displayName, deviceName: "operator")
        wish.isByOperator = true
        let made = try await answer { registrations.register(wish, answer: $0) }
        let identity = Identity(
            user: made.user.id, device: made.device, expiresAtMs: made.expiresAtMs)
        // The account exists, and only this answer has its password. Nobody has the token.
        try? await answer { signIns.signOut(identity, device: made.device, answer: $0) }
        return FirstPassword(username: made.user.username, password: password)
    }

    private var mediaList: MediaList {
        MediaList(status.reports.nodes(), isSpread: !status.reports.clusterMap.replicaSets.isEmpty)
    }
}

/// Waits for what the node answers.
func answer<Value: Sendable>(
    _ ask: (@escaping Answer<Value>) -> Void
) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        ask { continuation.resume(with: $0.mapError { $0 as any Error }) }
    }
}
