internal import ChatModel

/// The addresses that a client may use: those that the program gave, and those that the server
/// named and that have proved to lead to it.
struct NodeList {
    /// The client knows at most this many named addresses; a few are enough to survive a node.
    static let namedMax = 16
    /// The server names only nodes that are ready, so one that it leaves out may be back soon. An
    /// address is forgotten after this many answers without it, which take about a day.
    static let omissionsMax = 400

    private let given: [ServerAddress]
    /// The acceptable addresses of the last answer, beginning with the user's home.
    private var named: [ServerAddress] = []
    /// Proved addresses, oldest first, each with the number of answers since it was last named.
    private var proved: [(address: ServerAddress, omissions: Int)] = []
    /// The node that the server names for the user.
    private(set) var home: ServerAddress?

    init(given: [ServerAddress]) { self.given = given }

    /// The usable addresses in the order in which to try them. Named ones come first: each is
    /// another node, whereas a given one may be a second name of the node that has just failed.
    var addresses: [ServerAddress] {
        let known = given + proved.map(\.address)
        return (named.filter(known.contains) + known).withoutRepeats
    }

    /// Named addresses that have not proved themselves.
    var candidates: [ServerAddress] {
        let usable = addresses
        return named.filter { !usable.contains($0) }
    }

    /// Takes what a sign-in or `GET /v1/me` says about the cluster.
    mutating func hear(websocketURL: String, nodes: [NodeView]) {
        // A node alone can only name a second way to itself.
        let isCluster = nodes.count > 1
        home = isCluster ? acceptable(websocketURL) : nil
        let urls = isCluster ? [websocketURL] + nodes.map(\.url) : []
        named = Array(urls.compactMap(acceptable).withoutRepeats.prefix(Self.namedMax))
        proved = proved.map { ($0.address, named.contains($0.address) ? 0 : $0.omissions + 1) }
        proved.removeAll { $0.omissions >= Self.omissionsMax }
    }

    /// Makes a candidate usable.
    mutating func admit(_ address: ServerAddress) {
        guard candidates.contains(address) else { return }
        proved.append((address, 0))
        if proved.count > Self.namedMax, let old = proved.firstIndex(where: { $0.omissions > 0 }) {
            proved.remove(at: old)
        }
    }

    /// The token must not travel with less protection than the program chose. And the loopback
    /// address of a distant server is this machine, not that server.
    private func acceptable(_ url: String) -> ServerAddress? {
        guard let address = ServerAddress(url) else { return nil }
        if given.contains(address) { return address }
        let isWeaker = !address.isSecure && given.contains(where: \.isSecure)
        let isMisplaced = address.isLoopback && !given.contains(where: \.isLoopback)
        return isWeaker || isMisplaced ? nil : address
    }
}

extension [ServerAddress] {
    /// The first occurrence of each address, in order.
    var withoutRepeats: [ServerAddress] {
        var seen: Set<ServerAddress> = []
        return filter { seen.insert($0).inserted }
    }
}
