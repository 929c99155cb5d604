import ChatModel

/// What an operator may change while the node serves; ``Gateway/apply(_:)`` puts it in force for
/// the next request.
package struct GatewayPolicy: Equatable, Sendable {
    /// Origins whose pages may call the node and open a WebSocket, `scheme://host[:port]`, besides
    /// the request's own Host, the node's public URL and the cluster's nodes.
    package var allowedOrigins: [String] = []
    /// Proxies whose word counts for the client's address, the scheme and the host.
    package var trustedProxies = AddressRange.loopback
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

extension PeopleRules {
    /// The mode for one caller. Another `Host` than this machine's comes from a proxy that adds no
    /// fields, or from a page whose name was made to lead here.
    func registration(for caller: Caller) -> Registration.Mode {
        guard isOpenOnlyLocally else { return registration }
        let isHere = caller.isLocal && AddressRange.isLoopback(authority: caller.host ?? "")
        return isHere ? registration : .invite
    }
}
