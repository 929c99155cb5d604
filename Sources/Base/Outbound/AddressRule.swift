import NIOCore

/// Where pushes and the events of bots may go. Their URLs come from outside, so the server must not
/// become a way into its own network: it speaks HTTPS to public addresses, and to the hosts that
/// the operator allows.
package struct AddressRule: Sendable {
    /// The operator's exceptions; one without a port stands for all ports.
    private let allowed: [HostAndPort]

    package init(allowed: [HostAndPort]) { self.allowed = allowed }

    /// Why an endpoint is refused, as far as its text tells; nil when it is not.
    package func objection(to endpoint: WebAddress) -> String? {
        if isAllowed(endpoint) { return nil }
        guard endpoint.isSecure else { return "must be an https URL" }
        return endpoint.ipAddress.map(Self.isPublic) == false ? "is not a public address" : nil
    }

    /// Those of an endpoint's resolved addresses that may be connected to.
    func permitted(_ addresses: [SocketAddress], of endpoint: WebAddress) -> [SocketAddress] {
        if isAllowed(endpoint) { return addresses }
        return endpoint.isSecure ? addresses.filter(Self.isPublic) : []
    }

    private func isAllowed(_ endpoint: WebAddress) -> Bool {
        allowed.contains { $0.host == endpoint.host && $0.port ?? endpoint.port == endpoint.port }
    }

    /// Whether an address is globally reachable, after IANA's registries of special addresses.
    static func isPublic(_ address: SocketAddress) -> Bool {
        // Family and port come first, and in IPv6 a flow label.
        let bytes = address.withSockAddr { Array(UnsafeRawBufferPointer(start: $0, count: $1)) }
        return switch address {
        case .v4: isPublic(v4: Array(bytes[4..<8]))
        case .v6: isPublic(v6: Array(bytes[8..<24]))
        case .unixDomainSocket: false
        }
    }

    private static func isPublic(v4 bytes: [UInt8]) -> Bool {
        switch (bytes[0], bytes[1], bytes[2]) {
        // This network, loopback, link-local; multicast and reserved.
        case (0, _, _), (127, _, _), (169, 254, _), (224..., _, _): false
        // Private, and shared by a carrier's customers.
        case (10, _, _), (172, 16...31, _), (192, 168, _), (100, 64...127, _): false
        // Protocol assignments, 6to4 relays, benchmarks, documentation.
        case (192, 0, 0), (192, 88, 99), (198, 18...19, _), (192, 0, 2), (198, 51, 100),
            (203, 0, 113):
            false
        default: true
        }
    }

    private static func isPublic(v6 bytes: [UInt8]) -> Bool {
        let nat64: [UInt8] = [0, 0x64, 0xFF, 0x9B, 0, 0, 0, 0, 0, 0, 0, 0]
        if bytes.starts(with: nat64) { return isPublic(v4: Array(bytes[12...])) }
        let groups = [0, 2].map { Int(bytes[$0]) << 8 | Int(bytes[$0 + 1]) }
        switch (groups[0], groups[1]) {
        // Protocol assignments with Teredo, and 6to4: they wrap IPv4 addresses. Documentation.
        case (0x2001, 0..<0x200), (0x2002, _), (0x2001, 0xDB8), (0x3FFF, 0..<0x1000): return false
        case (0x2000...0x3FFF, _): return true
        default: return false
        }
    }
}
