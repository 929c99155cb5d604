/// Who asks and what they asked for, as the outside sees it: behind a trusted proxy the address of
/// the client, not the proxy's, and the host and scheme that the client used.
struct Caller: Equatable, Sendable {
    /// The client's address without a port; empty when it is not known.
    let address: String
    /// See ``IPAddress/network``. Empty when the address is a proxy's: all its clients would count
    /// together.
    let network: String
    /// True when the client speaks TLS, to this node or to a proxy.
    let isSecure: Bool
    /// The authority that the client asked for; nil when it named none.
    let host: String?
    /// What a proxy took away from the front of the path, as `/chat`; mostly empty.
    let prefix: String
    /// True for a program on this machine that speaks to the node itself. A proxy that sends no
    /// headers looks the same, so what is answered for this alone must harm nobody.
    let isLocal: Bool
    /// Where the client has reached a relay, if it comes through one.
    private(set) var relayURL: String?

    /// The headers that proxies say it with. `Forwarded` is not among them: proxies that do not
    /// know it pass on what a client wrote there.
    private static let telling = [
        "x-forwarded-for", "x-real-ip", "x-forwarded-proto", "x-forwarded-host",
        "x-forwarded-prefix",
    ]
    private static let passing = telling + ["forwarded", "via", "x-forwarded-server"]

    /// From the peer of the connection and the request's fields; `field` gives all of a name.
    init(
        peer: IPAddress?, isSecure: Bool, host: String?, trusted: [AddressRange],
        field: (String) -> [String]
    ) {
        let isTrusted = { (address: IPAddress) in trusted.contains { $0.contains(address) } }
        let isProxied = Self.passing.contains { !field($0).isEmpty }
        isLocal =
            !isProxied
            && peer.map { address in
                AddressRange.loopback.contains { $0.contains(address) }
            } ?? false
        guard let peer, isProxied, isTrusted(peer) else {
            address = peer?.description ?? ""
            // Strangers can write a proxy's headers, but don't come from the inside.
            let isProxy = { (address: IPAddress) in
                isTrusted(address)
                    || isProxied && AddressRange.inside.contains { $0.contains(address) }
            }
            network = peer.flatMap { isProxy($0) ? nil : $0.network } ?? ""
            self.isSecure = isSecure
            self.host = host
            prefix = ""
            return
        }
        let client = Self.client(behind: peer, field, isTrusted)
        address = client.description
        network = isTrusted(client) ? "" : client.network
        let scheme = Self.outermost(field("x-forwarded-proto"))?.lowercased()
        self.isSecure = scheme.map { $0 == "https" || $0 == "wss" } ?? isSecure
        self.host = Self.outermost(field("x-forwarded-host")) ?? host
        let stripped = Self.outermost(field("x-forwarded-prefix")) ?? ""
        let path = String(stripped.reversed().drop { $0 == "/" }.reversed())
        prefix = path.hasPrefix("/") ? path : ""
    }

    /// The client of a relay that has shown its token.
    init(relayURL: String, client: IPAddress?) {
        self.relayURL = relayURL
        address = client?.description ?? ""
        network = client?.network ?? ""
        isSecure = relayURL.hasPrefix("https:")
        (host, prefix, isLocal) = (nil, "", false)
    }

    /// The URL by which the client came, without a slash at the end.
    func baseURL(publicURL: String?, _ configuration: GatewayConfiguration) -> String {
        if let url = relayURL ?? publicURL {
            return url.hasSuffix("/") ? String(url.dropLast()) : url
        }
        let authority = host ?? "\(configuration.host):\(configuration.port)"
        return (isSecure ? "https://" : "http://") + authority + prefix
    }

    /// Each proxy adds at the end whom it heard, so the last one that is no trusted proxy is the
    /// client; what stands before it anybody may have written.
    private static func client(
        behind peer: IPAddress, _ field: (String) -> [String], _ isTrusted: (IPAddress) -> Bool
    ) -> IPAddress {
        let hops = field("x-forwarded-for").flatMap { $0.split(separator: ",") }
        guard !hops.isEmpty else {
            return outermost(field("x-real-ip")).flatMap { address(of: $0[...]) } ?? peer
        }
        var client = peer
        for hop in hops.reversed() {
            guard let heard = address(of: hop) else { break }
            client = heard
            if !isTrusted(heard) { break }
        }
        return client
    }

    /// Some proxies write the client's port too: `192.0.2.1:4711`, `[2001:db8::1]:4711`.
    private static func address(of text: Substring) -> IPAddress? {
        let text = text.trimmingBlanks()
        if let address = IPAddress(text) { return address }
        if text.hasPrefix("["), let end = text.firstIndex(of: "]") {
            return IPAddress(text[text.index(after: text.startIndex)..<end])
        }
        guard let colon = text.lastIndex(of: ":") else { return nil }
        return IPAddress(text[..<colon])
    }

    /// The first of the values, which the outermost proxy wrote. A client may have written it
    /// too, but it fools only itself: the value comes back in its own answer, and pages of other
    /// origins cannot send such fields.
    private static func outermost(_ values: [String]) -> String? {
        values.flatMap { $0.split(separator: ",") }.first?.trimmingBlanks()
    }
}
