package import ChatModel

/// What an operator may change while the node serves; ``Gateway/apply(_:)`` puts it in force for
/// the next request.
package struct GatewayPolicy: Equatable, Sendable {
    /// Origins of browsers that may open a WebSocket, `scheme://host[:port]`, besides the one that
    /// the request's own Host makes and the node's public URL.
    package var allowedOrigins: [String] = []
    /// Proxies whose word counts for the client's address, the scheme and the host.
    package var trustedProxies = AddressRange.loopback
    /// Who may make an account.
    package var registration = Registration.Mode.open

    package init() {}
}
