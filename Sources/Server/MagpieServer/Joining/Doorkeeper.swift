import Bytes
import ChatModel
import ChatNode
import ClusterControl
import Foundation
import Logging
import NIOCore
import NodeCore
import PeerLink
import Platform
import Routing
import Secrets
import Synchronization
import WireProtocol

/// Makes a node's invitations, and answers the machines that come with them.
///
///     operator ── invite ──▶ the map has the invitation; the command derives its ``JoinCode``
///     machine ─── trial ───▶ code, release and addresses are checked, and it is called back
///     machine ─── join ────▶ one change of the map lists its key and uses the invitation up
///
/// A machine that repeats its request is recognized by its key. It joins over the peer port,
/// because a proxy often ends TLS on the port for clients, so that no key could be pinned there.
///
/// A single server opens the peer port only for its first invitation, since most servers stay
/// alone. It restarts for that, because a node chooses at its start whether its log and its reads
/// take the shortcuts of a node without peers.
struct Doorkeeper: Sendable {
    private static let makingKey: Mutex<Void> = Mutex(())

    let configuration: ServerConfiguration
    /// Nil for a server without peers.
    let cluster: ClusterConfiguration?
    let keeper: NodeKeyKeeper?
    let secrets: ClusterSecrets
    let admissions: Admissions
    let reports: NodeReports
    let sharedSettings: @Sendable () -> SharedSettings
    /// Throws what would keep the server from starting again.
    let rehearseStart: @Sendable () throws -> ServerConfiguration
    let restart: @Sendable () -> Void
    let logger: Logger

    private var keys: NodeKeys { NodeKeys(in: configuration.data) }

    /// Nil without TLS between nodes.
    private var identity: PeerIdentity? {
        keeper?.identity(of: reports.clusterNode, under: reports.clusterMap)
    }

    /// This node with the addresses that it has now.
    private var own: ClusterMap.Node? {
        guard let cluster, cluster.hasPeers else { return nil }
        let nodes = reports.clusterMap.nodes
        var own = (nodes.count > 1 ? nodes : cluster.nodes).first { $0.number == cluster.node }
        own?.fingerprint = identity.flatMap { $0.isCertified ? nil : $0.fingerprint } ?? []
        return own
    }

    // MARK: Operators

    func addRoutes(to routes: inout Routes) {
        routes.onAsync(ClusterCalls.joining) { _ in status(reports.clusterMap.invitations) }
        routes.onAsync(ClusterCalls.listen) { call in
            let (peer, url) = call.input
            do {
                try await listen(at: NodeAddress(peer: peer), url: url)
            } catch let error as ConfigurationError {
                throw ServiceError(.invalidArgument, "\(error)")
            }
        }
        routes.onAsync(ClusterCalls.inviteNode) { call in
            let (lifeMs, lost) = call.input
            return status([try await invite(lifeMs: lifeMs, replacing: lost)])
        }
        routes.on(ClusterCalls.revokeNodeInvite) { admissions.revoke($0.input, answer: $1) }
    }

    private func status(_ invitations: [NodeInvitation]) -> JoiningStatus {
        JoiningStatus(
            peer: own?.peerAddress, url: own?.url,
            fingerprint: identity.map { Hex.encode($0.fingerprint) },
            nodeCount: own == nil ? 1 : reports.clusterMap.nodes.count,
            invitations: invitations.map {
                JoiningStatus.Invitation(
                    name: $0.name, issuer: $0.issuer, expiresAtMs: QuotedInteger($0.expiresAtMs),
                    replaces: $0.replaces, usedBy: $0.usedBy)
            })
    }

    /// Writes a roster with this node alone, and restarts the server, which then finds it.
    private func listen(at address: NodeAddress, url given: String?) async throws {
        guard configuration.cluster == nil else {
            throw ConfigurationError(
                "the setting cluster says where this node listens for others: change it there, "
                    + "or delete it if it names no other node")
        }
        guard own == nil || reports.clusterMap.nodes.count == 1 else {
            throw ConfigurationError(
                "other nodes know this one's addresses: 'magpie admin replace-node' changes them")
        }
        let next = try await Blocking.run(rehearseStart)
        var named = next
        named.publicURL = try given.map(Self.checked(url:)) ?? named.publicURL
        let url = try address.url(of: named, remedy: "--node-url")
        let (found, generation) = (try keys.nodeKey(), secrets.generation)
        let pem = try found ?? NodeKeys.makeNodeKey()
        let identity = try PeerIdentity(pem: pem, authorities: [])
        let listened = try own.map { try NodeAddress(peer: $0.peerAddress).listen.port }
        if listened != address.listen.port {
            try await JoinCall(as: identity).listening(at: address) {}
        }
        var node = ClusterMap.Node(number: cluster?.node ?? 1, peerAddress: address.text, url: url)
        node.fingerprint = identity.fingerprint
        var roster = Roster(
            name: cluster?.name ?? "magpie", node: node.number,
            map: ClusterMap(epoch: 1, nodes: [node]))
        // The process may be a `magpie join`, which runs again.
        roster.invitation = cluster?.roster?.invitation ?? 0
        try await onDisk { [roster] in
            if found == nil { try keys.store(generation: generation) }
            try keys.store(nodeKey: pem)
            try AnnouncedURL(next, peer: address.text).remember()
            try roster.write(in: configuration.data, LinuxFileSystem())
        }
        logger.notice("the server restarts, to listen for other nodes at \(address.text)")
        restart()
    }

    private func invite(lifeMs: UInt64, replacing node: UInt16?) async throws -> NodeInvitation {
        guard let own, identity != nil else {
            throw ServiceError(
                .invalidArgument,
                own == nil
                    ? "this server does not listen for other nodes"
                    : "this cluster has no TLS between its nodes, so nobody can prove an "
                        + "invitation: give it certificates, or use 'magpie admin add-node'")
        }
        guard (1...JoiningStatus.lifeMsMax).contains(lifeMs) else {
            throw ServiceError(.invalidArgument, "an invitation of a node lasts at most 30 days")
        }
        try await onDisk {
            try Self.makingKey.withLock { _ in
                if keys.invitationKey() == nil { try keys.makeInvitationKey() }
            }
        }
        // The caller must not choose the id, or it could bring an old code back to life.
        let invitation = NodeInvitation(
            id: max(1, UInt32(truncatingIfNeeded: SystemRandom().word())), issuer: own.number,
            expiresAtMs: LinuxClock().wallMilliseconds() + lifeMs, replaces: node)
        try await answer { admissions.invite(invitation, by: own, answer: $0) }
        logger.notice("the new invitation of a node is \(invitation.name)")
        return invitation
    }

    private func onDisk(_ body: @escaping @Sendable () throws -> Void) async throws {
        do {
            try await Blocking.run(body)
        } catch {
            throw ServiceError(.readOnly, "\(configuration.data) cannot be written: \(error)")
        }
    }

    // MARK: Machines

    /// See ``JoinCall/Taker``.
    func take(_ question: [UInt8], _ fingerprint: [UInt8], from host: String) async -> [UInt8] {
        var reply = JoinAnswer()
        do {
            reply = try await take(Self.read(question), fingerprint, from: host)
        } catch {
            let refusal = error as? ServiceError ?? ServiceError(.invalidArgument, "\(error)")
            reply.refusal = refusal.detail
            reply.isPassing = refusal.isPassing || refusal.code == .conflict
        }
        return Array((try? JSONEncoder().encode(reply)) ?? Data())
    }

    private static func read(_ bytes: [UInt8]) throws -> JoinQuestion {
        struct Heading: Decodable { let release: String }
        let release = try? JSONDecoder().decode(Heading.self, from: Data(bytes)).release
        guard release == Release.version,
            let question = try? JSONDecoder().decode(JoinQuestion.self, from: Data(bytes))
        else {
            throw ServiceError(
                .invalidArgument,
                "the cluster runs Magpie \(Release.version), and this machine another release: "
                    + "install the same here")
        }
        return question
    }

    /// Strangers leave no line in the log, so that they cannot fill it.
    private func take(_ question: JoinQuestion, _ fingerprint: [UInt8], from host: String)
        async throws -> JoinAnswer
    {
        guard let identity, let key = keys.invitationKey(),
            let invitation = reports.clusterMap.invitations.first(where: {
                $0.id == question.invitation && $0.issuer == cluster?.node
            }),
            HMAC.isEqual(
                Array(question.proof),
                JoinCode(
                    invitation: invitation.id, expiresAtMs: invitation.expiresAtMs,
                    fingerprint: identity.fingerprint, key: key
                ).proof)
        else { throw Admissions.unknownInvitation }
        let what = "join with the node invitation \(invitation.name)"
        var metadata: Logger.Metadata = ["audit": "\(what)", "address": "\(host)"]
        do {
            let node = try self.node(in: question, fingerprint)
            let labels = SiteChange(
                region: question.region, zone: question.zone, isStandby: question.standby)
            if question.isTrial {
                try admissions.check(node, labels: labels, by: invitation.id)
                return try await trial(of: node, identity)
            }
            var roster = try await answer {
                admissions.admit(node, labels: labels, by: invitation.id, answer: $0)
            }
            (roster.invitation, roster.authorities) = (invitation.id, identity.authorities)
            metadata["node"] = "\(roster.node)"
            metadata["fingerprint"] = "\(Hex.encode(fingerprint))"
            logger.notice("\(what)", metadata: metadata)
            return JoinAnswer(
                roster: Data(roster.encoded()), settings: sharedSettings(),
                generation: secrets.generation)
        } catch let error as ServiceError {
            let verdict = error.code == .noQuorum ? "uncertain" : "refused"
            metadata[verdict] = "\(error.code.rawValue)"
            logger.notice("\(verdict): \(what)", metadata: metadata)
            throw error
        }
    }

    private func node(in question: JoinQuestion, _ fingerprint: [UInt8]) throws -> ClusterMap.Node {
        var node = ClusterMap.Node(
            number: 0, peerAddress: try NodeAddress(peer: question.peer).text,
            url: try Self.checked(url: question.url))
        node.fingerprint = fingerprint
        return node
    }

    private func trial(of node: ClusterMap.Node, _ own: PeerIdentity)
        async throws -> JoinAnswer
    {
        // Browsers refuse to go from a secure page to a node without TLS.
        if self.own?.url.hasPrefix("https:") == true, !node.url.hasPrefix("https:") {
            throw ServiceError(
                .invalidArgument,
                "clients reach this cluster by HTTPS, so the new node needs that too: add "
                    + "--domain NAME, or --public-url https://NAME if a proxy stands before it")
        }
        let call = JoinCall(as: own)
        guard (try? await call.ask(nil, at: node.peerAddress, expecting: node.fingerprint)) != nil
        else {
            throw ServiceError(
                .invalidArgument,
                "the cluster cannot reach this machine at \(node.peerAddress): open that port in "
                    + "its firewall, or name another address with --peer")
        }
        return JoinAnswer()
    }

    private static func checked(url: String) throws -> String {
        do throws(SettingObjection) {
            return try SettingForm.url(url, schemes: ["https", "http"])
        } catch {
            throw ConfigurationError("\(url) is no URL of a node: \(error.remedy)")
        }
    }
}

extension JoinCall {
    /// Listens where a node with that address would, for as long as `body` runs.
    func listening<Value>(at address: NodeAddress, _ body: () async throws -> Value) async throws
        -> Value
    {
        do {
            return try await listening(host: address.listen.host, port: address.listen.port, body)
        } catch let error as IOError {
            throw ConfigurationError(
                "cannot listen for other nodes on \(address.listen): "
                    + "\(String(cString: strerror(error.errnoCode)).lowercased()). Choose another "
                    + "port with --peer HOST:PORT")
        }
    }
}
