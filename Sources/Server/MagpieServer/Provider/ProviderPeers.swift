import ChatModel

/// What the other nodes' settings say of the provider. A node signs nobody out for its own settings
/// while another node's would let them in.
struct ProviderPeers: Sendable {
    /// The `oidcRequire` of each, by ``ProviderClient/mark``.
    private let nodes: [(mark: String, required: [ProviderSettings.Pair])]
    private let isComplete: Bool

    /// - Parameter isComplete: all other nodes have told their settings.
    init(_ others: [NodeSettings], isComplete: Bool) {
        self.isComplete = isComplete
        nodes = others.map { node in
            var settings = ProviderSettings()
            settings.issuer = node.values["oidcIssuer"]?.first ?? ""
            settings.clientID = node.values["oidcClientId"]?.first ?? ""
            let required = node.values["oidcRequire"] ?? []
            return (settings.mark, required.compactMap { ProviderSettings.Pair($0) })
        }
    }

    /// Whether some node cannot check the grants with a mark, even those of the shards it leads.
    func lack(_ mark: String) -> Bool { nodes.contains { $0.mark != mark } }

    /// Whether another node may be able to use a refresh token, which begins with a mark.
    func mayUse(_ token: String) -> Bool {
        !token.isEmpty && (!isComplete || nodes.contains { token.hasPrefix($0.mark) })
    }

    /// The claims of which a person needs one to sign in at any node with a mark.
    func required(beside own: [ProviderSettings.Pair], at mark: String) -> [ProviderSettings.Pair] {
        let all = [own] + nodes.filter { $0.mark == mark }.map(\.required)
        return all.contains([]) ? [] : all.joined().reduce([]) { $0.contains($1) ? $0 : $0 + [$1] }
    }
}
