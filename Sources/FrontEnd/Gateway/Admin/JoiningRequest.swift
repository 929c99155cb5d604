/// What an operator asks about the machines that join a cluster.
package enum JoiningRequest: Equatable, Sendable {
    /// How this node takes joins, and the invitations of all nodes.
    case state
    /// Have a server without other nodes restart, and listen for them at an address.
    case listen(peer: String, url: String?)
    /// Make an invitation, for a further node or for the place of a lost one.
    case invite(lifeMs: UInt64, replaces: UInt16?)
    /// Make the invitation with a name worthless.
    case revoke(String)

    var auditWords: String? {
        switch self {
        case .state: nil
        case .listen(let peer, _): "listen for other nodes at \(peer)"
        case .invite(_, let node): "invite a node" + (node.map { " to replace node \($0)" } ?? "")
        case .revoke(let name): "revoke the node invitation \(name)"
        }
    }
}
