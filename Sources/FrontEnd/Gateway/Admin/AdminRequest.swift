package import ChatModel

/// What an operator asks of a server.
///
/// `magpie admin` sends a request as its ``call``. A route reads it back, checks its ``right``,
/// hands it to ``GatewayHost/administer(_:by:)`` and logs its ``auditText``. Backups, imports and
/// exports move bytes instead, and have their own routes in `Routes+Transfer.swift`.
package enum AdminRequest: Equatable, Sendable {
    /// Version, storage, last backup and warnings.
    case server
    /// All nodes as this one sees them.
    case nodes
    /// All shards as this node has them.
    case shards
    /// The relays that are linked to this node.
    case relays
    /// How busy the nodes and the shards are.
    case load
    /// The same, with the busiest conversations and with advice.
    case hot
    /// How the files of all nodes stand.
    case media
    /// Have all nodes read their files; the answer is how they stood before.
    case verifyMedia
    /// Have a node lead a shard.
    case transfer(shard: UInt32, node: UInt16)
    /// Divide a shard, by default where that halves its bytes.
    case split(shard: UInt32, slot: UInt64?)
    /// Add a node to the cluster.
    case addNode(number: UInt16, peer: String, url: String, site: SiteChange = SiteChange())
    /// Say where the node with a number, lost and replaced, is now.
    case replaceNode(number: UInt16, peer: String, url: String, site: SiteChange = SiteChange())
    /// Let machines join the cluster, or see who may.
    case joining(JoiningRequest)
    /// Change where a node stands.
    case labelNode(UInt16, SiteChange)
    /// Change what the planner is asked for.
    case placement(PlacementChange)
    /// What the planner has left to do, or would do without a node.
    case plan(without: UInt16?)
    /// Take a node out of the cluster.
    case removeNode(UInt16)
    /// Sign with another key from now on: everybody signs in again.
    case newKey
    /// Look for a text in this node's raw files.
    case searchFiles(text: String)
    /// Have what was erased leave this node's disk now.
    case purge
    /// Delete a side copy of this node, by its name on the Server page. Nodes have copies of the
    /// same name, so with `node` no other node takes the request.
    case deleteCopy(String, node: UInt16?)
    /// Have this node write what is only in its log to tables, and wait for that.
    case flush
    /// Have this node make a backup now, in the place of its nightly ones.
    case startBackup
    /// Count what a retention would erase, or set it with a delay.
    case retention(RetentionRequest)
    /// Make an account; the answer has its first password.
    case addUser(name: String, displayName: String?)
    /// Read or change accounts, invitations, reports, settings or retention.
    case people(OperatorRequest)
    /// Read or change webhooks and bots.
    case programs(ProgramRequest)
    /// List conversations and their members, or count what an account has in them.
    case inventory(InventoryRequest)

    /// What an asker must show.
    enum Right {
        /// The operator's token.
        case token
        /// An operator's account, or the operator's token.
        case account
    }

    /// Operators' accounts manage people. The cluster, its key, the retention policy and giving an
    /// imported account away need the token.
    var right: Right {
        switch self {
        // Accounts neither see who talks to whom, nor take over a group.
        case .inventory(.conversations), .inventory(.conversation), .inventory(.members),
            .inventory(.deletion), .people(.nameOwner), .hot, .programs(.addWebhook):
            .token
        case .people(.report), .people(.eraseReported), .people(.invitation), .load, .plan,
            .programs, .inventory(.secrets):
            .account
        case .deleteCopy: .account
        case .nodes, .shards, .media, .verifyMedia, .transfer, .addNode, .replaceNode, .removeNode,
            .joining, .labelNode, .placement, .split, .relays, .newKey, .searchFiles, .purge,
            .flush,
            .retention(.set):
            .token
        case .server, .startBackup, .addUser, .people(.accounts), .people(.account),
            .people(.change), .people(.handOver),
            .people(.resetPassword), .people(.removeSecondFactor), .people(.invite),
            .people(.invitations), .people(.revoke),
            .people(.reports), .people(.closeReport), .people(.settings),
            .people(.retention), .people(.exempt), .retention(.forecast):
            .account
        }
    }

    /// Whether it concerns only the node that is asked. Operators need these calls without a
    /// majority, so the node judges their token by the key that it has.
    var isLocal: Bool {
        switch self {
        case .server, .nodes, .shards, .relays, .load, .hot, .media, .verifyMedia, .plan, .flush,
            .purge, .searchFiles, .deleteCopy, .joining(.state):
            true
        default: false
        }
    }

    /// The line of the audit log; nil for a request that changes nothing.
    var auditText: String? {
        let words: String? =
            switch self {
            case .server, .nodes, .shards, .load, .hot, .media, .plan, .relays: nil
            case .inventory: nil
            case .verifyMedia: "verify files"
            case .transfer(let shard, let node): "give shard \(shard) to node \(node)"
            case .addNode(let number, let peer, _, _): "add node \(number) at \(peer)"
            case .replaceNode(let number, let peer, _, _): "replace node \(number) by \(peer)"
            case .joining(let request): request.auditWords
            case .removeNode(let number): "remove node \(number)"
            case .labelNode(let number, _): "label node \(number)"
            case .placement: "change the placement"
            case .split(let shard, _): "split shard \(shard)"
            case .newKey: "make a new key"
            case .searchFiles: "search the raw files"
            case .retention(.forecast): nil
            case .retention(.set(let policy, let delayMs)):
                "set retention: default \(Audit.words(for: policy.standard)), "
                    + "maximum \(Audit.words(for: policy.maximum)), after \(delayMs / 1_000) s"
            case .startBackup: "make a backup"
            case .flush: "write tables"
            case .purge: "purge what was erased"
            case .deleteCopy(let name, _): "delete the side copy \(name)"
            case .addUser(let name, _): "add user \(name)"
            case .people(let request): Audit.words(for: request)
            case .programs(let request): Audit.words(for: request)
            }
        return words.map { "operator: \($0)" }
    }
}
