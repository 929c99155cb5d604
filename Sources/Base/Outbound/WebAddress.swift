import NIOCore

/// An `http` or `https` URL from a user. It takes fewer forms than a browser does, so that there is
/// one way to read each: no user name, no escapes in the host, no fragment, only visible ASCII.
package struct WebAddress: Equatable, Sendable {
    let isSecure: Bool
    /// In lower case; an IPv6 address without its brackets.
    let host: String
    let port: Int
    /// Path and query.
    let target: String

    /// Nil for what is no such URL.
    package init?(_ url: String) {
        guard url.utf8.allSatisfy({ (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "#") }),
            let scheme = ["https://", "http://"].first(where: url.lowercased().hasPrefix)
        else { return nil }
        let rest = url.dropFirst(scheme.count)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        guard let place = HostAndPort(String(authority)) else { return nil }
        let path = rest.dropFirst(authority.count)
        isSecure = scheme == "https://"
        host = place.host
        port = place.port ?? (isSecure ? 443 : 80)
        target = path.hasPrefix("/") ? String(path) : "/" + path
    }

    /// The value of `Host`.
    package var authority: String {
        (host.contains(":") ? "[\(host)]" : host)
            + (port == (isSecure ? 443 : 80) ? "" : ":\(port)")
    }

    /// As RFC 6454 writes it. It tells nothing of a subscription's secret.
    package var origin: String { (isSecure ? "https://" : "http://") + authority }

    /// Nil when the host is a name.
    var ipAddress: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }
}
