import NIOCore

/// `HOST` or `HOST:PORT`, where the host is a name, an IPv4 address or an IPv6 address in brackets.
package struct HostAndPort: Equatable, Sendable {
    /// In lower case, without brackets.
    let host: String
    let port: Int?

    /// Nil for anything else.
    package init?(_ text: String) {
        var rest = text.lowercased()[...]
        if rest.hasPrefix("["), let end = rest.firstIndex(of: "]") {
            host = String(rest[..<end].dropFirst())
            rest = rest[end...].dropFirst()
            guard (try? SocketAddress(ipAddress: host, port: 0))?.protocol == .inet6,
                !host.contains("%")
            else { return nil }
        } else {
            host = String(
                rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) })
            rest = rest.dropFirst(host.count)
            guard (1...253).contains(host.count) else { return nil }
        }
        if rest.isEmpty {
            port = nil
            return
        }
        guard rest.first == ":", rest.dropFirst().allSatisfy(\.isNumber),
            let number = UInt16(rest.dropFirst()), number > 0
        else { return nil }
        port = Int(number)
    }
}
