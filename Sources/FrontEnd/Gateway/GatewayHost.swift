package import ChatModel

/// What connections and sockets need from the program around them, be it a node or a relay.
package protocol EdgeHost: Sendable {
    /// Milliseconds since 1970.
    func wallMilliseconds() -> Milliseconds
    /// Whether it can serve: `/readyz`.
    func isReady() -> Bool
    /// A new random number, for jitter and identifiers.
    func randomSeed() -> UInt64
    /// The answer to a certificate authority that asks under `/.well-known/acme-challenge/`; nil
    /// when it gets no certificates by itself.
    func answer(toChallenge token: String) -> String?
}

/// What a node's routes need beyond that.
package protocol GatewayHost: EdgeHost {
    /// Whether it takes messages too, or is short of disk: `/readyz?writes=1`.
    func takesWrites() -> Bool
    /// `/status`, a JSON object; for others than the operator without addresses between nodes.
    func status(forOperator: Bool) -> any Encodable
    /// `/metrics`, in the Prometheus text format.
    func metrics() -> String
    /// The cluster's nodes that clients may use, this one included.
    func nodes() -> [NodeView]
    /// The node where a user's sockets should go; nil: this one.
    func home(of user: UserID, isSigningIn: Bool) -> NodeView?
    /// Returns once the node has any new key that another node has answered for.
    func confirmKey() async throws
    /// Whether a token proves that the operator asks.
    func isOperator(token: String) -> Bool
    /// Where people reach the server from elsewhere, if that is known: invitations lead there.
    var outsideURL: String? { get }
}
