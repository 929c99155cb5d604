import FoundationEssentials

/// A node that a relay may use, by its URL for clients.
package struct Upstream: Equatable, Sendable {
    /// Without a slash at the end.
    package let url: String
    let isSecure: Bool
    let host: String
    let port: Int
    let authority: String
    /// Where a proxy has put the node, as `/chat`; mostly empty.
    let prefix: String

    /// Nil for anything but `http[s]://HOST[:PORT][/PATH]`.
    package init?(_ text: String) {
        guard let parts = URLComponents(string: text), let scheme = parts.scheme?.lowercased(),
            ["http", "https"].contains(scheme), let name = parts.encodedHost, !name.isEmpty,
            parts.user == nil, parts.query == nil, parts.fragment == nil,
            (1...65_535).contains(parts.port ?? 1)
        else { return nil }
        isSecure = scheme == "https"
        host = name.filter { $0 != "[" && $0 != "]" }
        port = parts.port ?? (isSecure ? 443 : 80)
        authority = name + (parts.port.map { ":\($0)" } ?? "")
        prefix = parts.percentEncodedPath.split(separator: "/").map { "/" + $0 }.joined()
        url = "\(scheme)://\(authority)\(prefix)"
    }

    /// True if tokens and messages would cross a network in the clear.
    package var isExposed: Bool {
        !isSecure && !["localhost", "::1"].contains(host) && !host.hasPrefix("127.")
    }
}
