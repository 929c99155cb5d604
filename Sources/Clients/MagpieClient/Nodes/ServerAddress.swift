/// Where a server is reached, from its URL.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    /// Name or address, without brackets.
    package let host: String
    /// TCP port.
    package let port: Int
    /// Whether the server speaks TLS there.
    package let isSecure: Bool
    /// What goes before the path of every call: empty, or as `/chat`.
    package let path: String

    private static let schemes = ["http": false, "ws": false, "https": true, "wss": true]
    private static let socketPath = "/v1/ws"

    /// Reads `http[s]://host[:port][/path]`, or the URL of a server's WebSocket; nil for anything
    /// else. A query is ignored.
    package init?(_ url: String) {
        // The path goes into request lines as it is, so nothing that could end one may pass.
        guard url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            let mark = url.firstRange(of: "://"),
            let isSecure = Self.schemes[url[..<mark.lowerBound].lowercased()]
        else { return nil }
        let rest = url[mark.upperBound...].prefix { $0 != "?" && $0 != "#" }
        let authority = rest.prefix { $0 != "/" }
        guard let (host, portText) = Self.split(authority), !host.isEmpty else { return nil }
        if let portText {
            guard let number = UInt16(portText), number > 0 else { return nil }
            port = Int(number)
        } else {
            port = Self.standardPort(isSecure)
        }
        self.host = host
        self.isSecure = isSecure
        path = Self.base(of: rest[authority.endIndex...])
    }

    /// `host`, `host:port`, `[::1]` or `[::1]:port`.
    private static func split(_ authority: Substring) -> (host: String, port: Substring?)? {
        guard !authority.contains("@") else { return nil }
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            let after = authority[authority.index(after: end)...]
            guard after.isEmpty || after.hasPrefix(":") else { return nil }
            return (String(authority[..<end].dropFirst()), after.isEmpty ? nil : after.dropFirst())
        }
        guard let colon = authority.lastIndex(of: ":") else { return (String(authority), nil) }
        return (String(authority[..<colon]), authority[authority.index(after: colon)...])
    }

    /// The path that all calls share, without a slash at its end.
    private static func base(of path: Substring) -> String {
        var path = path
        if path.hasSuffix(socketPath) { path = path.dropLast(socketPath.count) }
        while path.hasSuffix("/") { path = path.dropLast() }
        return String(path)
    }

    private static func standardPort(_ isSecure: Bool) -> Int { isSecure ? 443 : 80 }

    /// True if the host names the machine on which it is used.
    var isLoopback: Bool {
        let name = host.lowercased()
        let isNumeric = name.allSatisfy { $0.isNumber || $0 == "." }
        return ["localhost", "::1", "::", "0.0.0.0"].contains(name) || name.hasSuffix(".localhost")
            || isNumeric && name.hasPrefix("127.")
    }

    /// The value of a `Host` header.
    package var authority: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return port == Self.standardPort(isSecure) ? name : "\(name):\(port)"
    }

    /// The URL.
    package var description: String { "\(isSecure ? "https" : "http")://\(authority)\(path)" }
}
