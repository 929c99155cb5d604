import Foundation

/// What a machine asks of the node that invited it, in JSON. See docs/formats/between-nodes.md.
struct JoinQuestion: Codable, Sendable {
    /// The program's version. Every release keeps this member, so that it can refuse the others.
    var release: String
    /// The machine only asks whether it could join, and listens on its peer port meanwhile.
    var isTrial: Bool
    var invitation: UInt32
    var proof: Data
    /// Where nodes reach the machine. Clients reach it at ``url``.
    var peer: String
    var url: String
    var region: String?
    var zone: String?
    var standby: Bool?
}

/// What the node answers, in JSON. A trial that went well has no members.
struct JoinAnswer: Codable, Sendable {
    /// Why the machine cannot join, with the remedy.
    var refusal: String?
    /// Asking again may help.
    var isPassing: Bool?
    /// The file `ROSTER` for the new node.
    var roster: Data?
    var settings: SharedSettings?
    /// The ``ClusterKey/generation``, which the new key is not older than.
    var generation: UInt64?
}

/// `GET /admin/node-invites`: how a node takes joins. The answer to a `POST` there has only the new
/// invitation.
package struct JoiningStatus: Codable, Sendable {
    /// One invitation.
    package struct Invitation: Codable, Sendable {
        /// Eight hexadecimal digits.
        package let name: String
        /// The node that made it.
        package let issuer: UInt16
        /// The end of its life.
        package let expiresAtMs: QuotedInteger
        /// The node whose place it offers.
        package let replaces: UInt16?
        /// The node that has joined with it.
        package let usedBy: UInt16?
    }

    /// The longest life of an invitation.
    package static let lifeMsMax: UInt64 = 30 * 86_400_000

    /// Where this node listens for others; nil if it does not.
    package let peer: String?
    /// Where clients reach this node, as other nodes tell them.
    package let url: String?
    /// The SHA-256 of this node's public key, in hexadecimal.
    package let fingerprint: String?
    /// How many nodes the cluster has.
    package let nodeCount: Int
    /// Oldest first.
    package let invitations: [Invitation]
}
