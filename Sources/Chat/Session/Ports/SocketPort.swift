package import ChatModel
package import FanOut

/// All that a WebSocket needs from a node. Questions, answers and notices are plain values, so the
/// node behind this port need not run in the same process.
///
/// Calls behave as those of ``NodePorts`` do.
package protocol SocketPort: Sendable {
    /// What the node answers in `hello`, `me` and `/status`.
    var facts: NodeFacts { get }
    /// Signs media URLs.
    var links: any MediaLinks { get }

    /// Answers a question of the session at `endpoint`.
    func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void)
    /// Acts on a notice from the session at `endpoint`.
    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint)
    /// Takes time that the front end spent on a user's requests out of their share. If nothing is
    /// left of the share, it returns how long the user should rest.
    @discardableResult
    func charge(_ user: UserID, microseconds: Int) -> Milliseconds?
}

/// What a node says about itself. A class, so that all sessions share one copy.
package final class NodeFacts: Sendable {
    /// Its id.
    package let id: String
    /// Changes only after a restore from backup.
    package let epoch: UInt64
    /// What it takes from clients.
    package let limits: Limits
    /// Configured public URL, or nil: follow the request's Host.
    package let publicURL: String?
    /// The strictest rules of all nodes, to which ``limits`` are set as well.
    package let rules: PeopleRules

    package init(
        id: String, epoch: UInt64, limits: Limits, publicURL: String?,
        rules: PeopleRules = PeopleRules()
    ) {
        self.rules = rules
        self.id = id
        self.epoch = epoch
        self.limits = limits
        self.publicURL = publicURL
    }
}
