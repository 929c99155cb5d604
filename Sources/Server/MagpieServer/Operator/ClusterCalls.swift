package import ChatModel
package import ClusterControl
package import Gateway
package import WireProtocol

/// What operators do about nodes, shards, stored files and the cluster's key.
///
/// These calls are made for `magpie admin` and the Server page, so `/openapi.json` leaves them out.
/// They are declared here because their answers are types of the server.
package enum ClusterCalls {
    /// A node's number, where other nodes and where clients reach it, and where it stands.
    package typealias Place = (UInt16, (peer: String, url: String), SiteChange)

    /// Version, storage, last backup and warnings.
    package static let server: Endpoint<Void, ServerSummary> = report("/admin/server", .operators)
    package static let nodes: Endpoint<Void, NodeList> = report("/admin/nodes", .operatorToken)
    package static let shards: Endpoint<Void, ShardList> = report("/admin/shards", .operatorToken)
    package static let relays: Endpoint<Void, RelayList> = report("/admin/relays", .operatorToken)
    package static let load: Endpoint<Void, LoadStatus> = report("/admin/load", .operators)
    /// The load, with the busiest conversations and with advice.
    package static let hot: Endpoint<Void, HotSpots> = report("/admin/hot", .operatorToken)
    package static let media: Endpoint<Void, MediaList> = report("/admin/media", .operatorToken)

    // MARK: Files

    /// Has all nodes read their files; the answer is how they stood before.
    package static let verifyMedia = Endpoint<Void, MediaList>(
        .post, "/admin/media/verify", .operatorToken, takes: .nothing, gives: .json(), isLocal: true
    ).audited("verify files")

    /// Looks for a text in this node's raw files.
    package static let searchFiles = Endpoint<String, ErasureFindings>(
        .post, "/admin/erasure/search", .operatorToken,
        takes: InBody.bytes.map({ bytes, _ in String(decoding: bytes, as: UTF8.self) }) {
            Array($0.utf8)
        }, gives: .json(), isLocal: true
    ).audited("search the raw files")

    /// Has what was erased leave this node's disk now.
    package static let purge = Endpoint<Void, Void>(
        .post, "/admin/erasure/purge", .operatorToken, takes: .nothing, gives: .done, isLocal: true
    ).audited("purge what was erased")

    /// Deletes a side copy of this node, by its name on the Server page. Nodes have copies of the
    /// same name, so with a node's number no other node takes the call.
    package static let deleteCopy = Endpoint<(String, UInt16?), Void>(
        .delete, "/admin/copies", .operators,
        takes: .all(InQuery.text("name", default: ""), node(named: "node")), gives: .done,
        isLocal: true
    ).audited { "delete the side copy \($0.0)" }

    /// Has this node write what is only in its log to tables, and waits for that.
    package static let flush = Endpoint<Void, Void>(
        .post, "/admin/flush", .operatorToken, takes: .nothing, gives: .done, isLocal: true
    ).audited("write tables")

    /// Has this node make a backup now, in the place of its nightly ones.
    package static let startBackup = Endpoint<Void, Void>(
        .post, "/admin/backups", .operators, takes: .nothing, gives: .done
    ).audited("make a backup")

    // MARK: Shards and nodes

    /// Has a node lead a shard.
    package static let transfer = Endpoint<(UInt32, UInt16), Void>(
        .post, "/admin/transfer", .operatorToken, takes: .all(shard, node), gives: .done
    ).audited { shard, node in "give shard \(shard) to node \(node)" }

    /// Divides a shard, by default where that halves its bytes.
    package static let split = Endpoint<(UInt32, UInt64?), NewShard>(
        .post, "/admin/split", .operatorToken,
        takes: .all(shard, InQuery.number("slot")), gives: .json()
    ).audited { "split shard \($0.0)" }

    package static let addNode = Endpoint<Place, Void>(
        .post, "/admin/nodes", .operatorToken, takes: .all(node, addresses, site), gives: .done
    ).audited { node, at, _ in "add node \(node) at \(at.peer)" }

    /// Says where the node with a number, lost and replaced, is now.
    package static let replaceNode = Endpoint<Place, Void>(
        .put, "/admin/nodes", .operatorToken, takes: .all(node, addresses, site), gives: .done
    ).audited { node, at, _ in "replace node \(node) by \(at.peer)" }

    package static let labelNode = Endpoint<(UInt16, SiteChange), Void>(
        .patch, "/admin/nodes", .operatorToken, takes: .all(node, site), gives: .done
    ).audited { "label node \($0.0)" }

    package static let removeNode = Endpoint<UInt16, Void>(
        .delete, "/admin/nodes", .operatorToken, takes: node, gives: .done
    ).audited { "remove node \($0)" }

    package static let setPlacement = Endpoint<PlacementChange, Void>(
        .patch, "/admin/placement", .operatorToken, takes: placement, gives: .done
    ).audited("change the placement")

    /// What the planner has left to do, or would do without a node.
    package static let plan = Endpoint<UInt16?, ClusterPlan>(
        .get, "/admin/plan", .operators,
        takes: node(named: "withoutNode"), gives: .json(), isLocal: true)

    /// Signs with another key from now on: everybody signs in again.
    package static let newKey = Endpoint<Void, KeyChange>(
        .post, "/admin/key", .operatorToken, takes: .nothing, gives: .json()
    ).audited("make a new key")

    // MARK: Machines that join

    /// How this node takes joins, and the invitations of all nodes.
    package static let joining: Endpoint<Void, JoiningStatus> = report(
        "/admin/node-invites", .operatorToken)

    /// Has a server without other nodes restart, and listen for them at an address.
    package static let listen = Endpoint<(String, String?), Void>(
        .put, "/admin/peer-port", .operatorToken,
        takes: .all(peer, InQuery.text("url")), gives: .done
    ).audited { "listen for other nodes at \($0.0)" }

    /// Makes an invitation, for a further node or for the place of a lost one.
    package static let inviteNode = Endpoint<(Milliseconds, UInt16?), JoiningStatus>(
        .post, "/admin/node-invites", .operatorToken,
        takes: .all(
            InQuery.number("lifeMs").required("lifeMs", "how long the invitation works"),
            node(named: "replace")), gives: .json()
    ).audited { _, lost in "invite a node" + (lost.map { " to replace node \($0)" } ?? "") }

    package static let revokeNodeInvite = Endpoint<String, Void>(
        .delete, "/admin/node-invites", .operatorToken,
        takes: InQuery.text("name").required("an invitation's name has 8 characters") {
            $0.utf8.count == 8
        }, gives: .done
    ).audited { "revoke the node invitation \($0)" }

    // MARK: Parts

    private static func report<Report: Codable>(_ path: String, _ access: API.Access)
        -> Endpoint<Void, Report>
    {
        Endpoint(.get, path, access, takes: .nothing, gives: .json(), isLocal: true)
    }

    private static func node(named name: String) -> RequestCodec<UInt16?> {
        InQuery.parameter(name, problem: "the number of a node, from 1") {
            UInt16($0).flatMap { $0 > 0 ? $0 : nil }
        }
    }

    private static let node: RequestCodec<UInt16> = node(named: "node")
        .required("node", "the number of a node, from 1")

    private static let shard: RequestCodec<UInt32> =
        InQuery
        .parameter("shard", problem: "the number of a shard") { UInt32($0) }
        .required("shard", "the number of a shard")

    private static let peer = InQuery.text("peer").required("peer", "HOST:PORT for other nodes") {
        guard let colon = $0.lastIndex(of: ":"), colon > $0.startIndex else { return false }
        return UInt16($0[colon...].dropFirst()) ?? 0 > 0
    }

    private static var addresses: RequestCodec<(peer: String, url: String)> {
        let url = InQuery.text("url").required("url", "where clients reach the node") {
            $0.hasPrefix("http")
        }
        return .fields(of: (peer: "", url: "")).with(\.peer, peer).with(\.url, url)
    }

    private static let site: RequestCodec<SiteChange> = .fields(of: SiteChange())
        .with(\.region, InQuery.text("region")).with(\.zone, InQuery.text("zone"))
        .with(\.isStandby, InQuery.optionalFlag("standby"))

    private static var placement: RequestCodec<PlacementChange> {
        let survive = InQuery.parameter("survive", problem: "auto, node, zone or region") {
            PlacementPolicy.Survival(rawValue: $0)
        }
        return .fields(of: PlacementChange()).with(\.survive, survive)
            .with(\.leaderRegion, InQuery.text("leaderRegion"))
            .with(\.roundTripMs, InQuery.number("roundTripMs"))
            .with(\.gainPercent, InQuery.number("gainPercent"))
            .with(\.sustainMs, InQuery.number("sustainMs"))
            .with(\.cooldownMs, InQuery.number("cooldownMs"))
            .with(\.warmupMs, InQuery.number("warmupMs"))
            .with(\.isPaused, InQuery.optionalFlag("paused"))
            .with(\.shardBytes, InQuery.number("shardBytes"))
            .with(\.spreadsFiles, InQuery.optionalFlag("spreadsFiles"))
            .with(\.hasLearners, InQuery.optionalFlag("hasLearners"))
            .with(\.busyPercent, InQuery.number("busyPercent"))
            .with(\.moveBytesPerSecond, InQuery.number("moveBytesPerSecond"))
            .with(\.replaceAfterMs, InQuery.number("replaceAfterMs"))
            .with(\.unpins, InQuery.flag("unpin"))
    }
}
