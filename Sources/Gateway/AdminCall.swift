package import ChatModel

/// What an operator asks of a node.
package enum AdminCall: Equatable, Sendable {
    /// Version, storage, last backup and warnings, under the registration that is in force.
    case server(Registration.Mode)
    /// All nodes as this one sees them.
    case nodes
    /// All shards as this node has them.
    case shards
    /// How the files of all nodes stand.
    case media
    /// Have all nodes read their files; the answer is how they stood before.
    case verifyMedia
    /// Hand a shard, led here, to a node.
    case transfer(shard: UInt32, node: UInt16)
    /// Add a node to the cluster.
    case addNode(number: UInt16, peer: String, url: String)
    /// Say where the node with a number, lost and replaced, is now.
    case replaceNode(number: UInt16, peer: String, url: String)
    /// Take a node out of the cluster.
    case removeNode(UInt16)
    /// Sign with another key from now on: everybody signs in again.
    case newKey
    /// Make an account; the answer has its first password.
    case addUser(name: String, displayName: String?)
    /// Look for a text in this node's raw files.
    case searchFiles(text: String)
    /// Have what was erased leave this node's disk now.
    case purge

    /// Operators' accounts may ask it, too. The cluster and its key need the operator's token.
    var isOpenToAccounts: Bool {
        switch self {
        case .server, .addUser: true
        case .nodes, .shards, .transfer, .addNode, .replaceNode, .removeNode, .newKey, .media,
            .verifyMedia, .searchFiles, .purge:
            false
        }
    }

    /// It only looks.
    var isQuestion: Bool {
        switch self {
        case .server, .nodes, .shards, .media: true
        case .transfer, .addNode, .replaceNode, .removeNode, .addUser, .newKey, .verifyMedia,
            .searchFiles, .purge:
            false
        }
    }
}

/// As the audit log shows it.
extension AdminCall: CustomStringConvertible {
    /// In the words of the log.
    package var description: String {
        switch self {
        case .server: "look at the server"
        case .nodes: "look at nodes"
        case .shards: "look at shards"
        case .media: "look at files"
        case .verifyMedia: "verify files"
        case .transfer(let shard, let node): "give shard \(shard) to node \(node)"
        case .addNode(let number, let peer, _): "add node \(number) at \(peer)"
        case .replaceNode(let number, let peer, _): "replace node \(number) by \(peer)"
        case .removeNode(let number): "remove node \(number)"
        case .addUser(let name, _): "add user \(name)"
        case .newKey: "make a new key"
        case .searchFiles: "search the raw files"
        case .purge: "purge what was erased"
        }
    }
}
