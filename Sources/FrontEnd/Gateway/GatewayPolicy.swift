package import ChatModel

/// What an operator may change while the node serves; ``Gateway/apply(_:)`` puts it in force for
/// the next request.
package struct GatewayPolicy: Equatable, Sendable {
    /// Origins whose pages may call the node and open a WebSocket, `scheme://host[:port]`, besides
    /// the request's own Host, the node's public URL and the cluster's nodes.
    package var allowedOrigins: [String] = []
    /// Proxies whose word counts for the client's address, the scheme and the host.
    package var trustedProxies = AddressRange.loopback
    /// Who may make an account.
    package var registration = Registration.Mode.open

    /// The secrets by which relays may link.
    package var relayTokens: [String] = []

    package init() {}

    /// The comparison takes as long wherever the first difference lies.
    func admitsRelay(_ token: String) -> Bool {
        relayTokens.contains { known in
            known.utf8.count == token.utf8.count
                && zip(known.utf8, token.utf8).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
        }
    }
}
