import NIOCore

/// Where to listen.
package struct ListenAddress: Equatable, Sendable {
    /// A name or an address; `::` and `0.0.0.0` are all addresses of the machine.
    package var host: String
    /// 0 takes a free one.
    package var port: Int
}

extension ListenAddress {
    /// Reads `HOST:PORT`. Nothing and `*` as the host are all addresses, unless others are to
    /// `connect` to it.
    init(_ text: String, toConnect: Bool = false) throws(SettingObjection) {
        guard let colon = text.lastIndex(of: ":") else {
            let isPort = text.allSatisfy(\.isWholeNumber)
            throw SettingObjection(
                isPort
                    ? "write 127.0.0.1:\(text) for this machine alone, :\(text) for all addresses"
                    : "the port is missing: write \(text):8080")
        }
        var host = String(text[..<colon])
        let digits = text[text.index(after: colon)...]
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if isBracketed { host = String(host.dropFirst().dropLast()) }
        guard digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let port = Int(digits),
            port <= 65_535, !host.contains(where: { $0.isWhitespace || "[]/@,".contains($0) })
        else { throw SettingObjection("expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080") }
        if !isBracketed, ["", "*"].contains(host) {
            guard !toConnect else {
                throw SettingObjection("name the host at which others reach it, as 10.0.0.1:9080")
            }
            host = "::"
        }
        guard host.contains(":") ? Self.isIPv6(host) : !host.isEmpty && !host.contains("*") else {
            throw SettingObjection("an IPv6 address stands in brackets, as [::1]:8080")
        }
        self.init(host: host, port: port)
    }

    /// A host as this machine can listen on it: where no network has IPv6, the system takes not
    /// even `::` for an address, and all there are are those of IPv4.
    static func here(_ host: String) -> String {
        guard host == "::" else { return host }
        return (try? SocketAddress.makeAddressResolvingHost(host, port: 0)) == nil
            ? "0.0.0.0" : host
    }

    /// A zone, as in `fe80::1%eth0`, is for the system to judge.
    private static func isIPv6(_ host: String) -> Bool {
        let address = host.prefix { $0 != "%" }
        return (try? SocketAddress(ipAddress: String(address), port: 0)) != nil
    }
}

extension ListenAddress: CustomStringConvertible {
    /// As it is written: an IPv6 address in brackets.
    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
