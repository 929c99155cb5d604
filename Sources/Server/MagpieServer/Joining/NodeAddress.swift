import NIOCore

/// Where other nodes and clients reach a node that joins or invites.
package struct NodeAddress: Equatable, Sendable {
    private static let usualPeerPort: Int = 9080

    /// What other nodes dial.
    let peer: ListenAddress

    /// Reads `HOST:PORT`, or a host alone.
    package init(peer text: String) throws(ConfigurationError) {
        let isBare = !text.contains(":") || (try? SocketAddress(ipAddress: text, port: 0)) != nil
        let bare = ListenAddress(host: text, port: Self.usualPeerPort).description
        do throws(SettingObjection) {
            let whole = isBare ? bare : text.hasSuffix("]") ? "\(text):\(Self.usualPeerPort)" : text
            peer = try ListenAddress(whole, toConnect: true)
        } catch {
            throw ConfigurationError("\(text) is no address of a node: \(error.remedy)")
        }
        guard peer.port > 0, !Self.isWildcard(peer.host) else {
            throw ConfigurationError(
                "other nodes cannot dial \(text): name a host and a port, as 10.0.0.1:9080")
        }
    }

    /// This machine's only address in a network, with the usual port.
    package static func ofThisMachine() throws(ConfigurationError) -> NodeAddress {
        let hosts = ownHosts.filter { !isLoopback($0) && !$0.hasPrefix("fe80:") }
        let older = hosts.filter { !$0.contains(":") }
        let choices = older.isEmpty ? hosts : older
        guard choices.count == 1 else {
            let found =
                choices.isEmpty ? "is in no network" : "is " + choices.joined(separator: ", ")
            throw ConfigurationError(
                "this machine \(found): say with --peer at which address other nodes reach it")
        }
        return try NodeAddress(peer: choices[0])
    }

    /// `HOST:PORT`.
    package var text: String { peer.description }

    /// Where the node listens for others. A name, or the address of a router before the machine,
    /// cannot be listened on, so all addresses stand in for it.
    var listen: ListenAddress {
        let isOwn = Self.ownHosts.contains(peer.host) || Self.isLoopback(peer.host)
        return isOwn ? peer : ListenAddress(host: ListenAddress.here("::"), port: peer.port)
    }

    /// Where clients reach a server with these settings. Other nodes will send them there.
    ///
    /// - Parameter remedy: the option that names the URL instead.
    func url(of configuration: ServerConfiguration, remedy: String) throws(ConfigurationError)
        -> String
    {
        if let url = configuration.outsideURL { return url }
        var place = configuration.listen
        guard place.port > 0, !Self.isLoopback(place.host) || Self.isLoopback(peer.host) else {
            throw ConfigurationError(
                "the server listens at \(place), where other nodes cannot send their clients: say "
                    + "with \(remedy) where clients reach it, as https://chat1.example.org")
        }
        if Self.isWildcard(place.host) { place.host = peer.host }
        return "\(configuration.speaksTLS ? "https" : "http")://\(place)"
    }

    private static var ownHosts: [String] {
        ((try? System.enumerateDevices()) ?? []).compactMap { $0.address?.plainHost }
    }

    private static func isLoopback(_ host: String) -> Bool {
        host.hasPrefix("127.") || ["::1", "localhost"].contains(host)
    }

    private static func isWildcard(_ host: String) -> Bool { ["::", "0.0.0.0"].contains(host) }
}
