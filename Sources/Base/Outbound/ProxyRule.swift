import AsyncHTTPClient
import FoundationEssentials

/// Which requests go through a proxy, by the variables `HTTPS_PROXY` and `NO_PROXY`.
///
/// Only HTTPS to a name does. An IP address is always reached directly: NIOSSL would look for the
/// proxy's address in the certificate, and refuse the service.
struct ProxyRule: Sendable {
    /// Nil if the variable is not set, or names no proxy that can be used.
    let proxy: HTTPClient.Configuration.Proxy?
    private let isSet: Bool
    /// Domains, each perhaps with a port, and `*`.
    private let exceptions: Set<String>

    init(variables: [String: String]) {
        func value(_ name: String) -> String? {
            [name, name.lowercased()].compactMap { variables[$0] }.first { !$0.isEmpty }
        }
        let address = value("HTTPS_PROXY")
        isSet = address != nil
        proxy = address.flatMap(Self.proxy)
        let listed = (value("NO_PROXY") ?? "").split { $0 == "," || $0.isWhitespace }
        exceptions = Set(
            ["localhost"]
                + listed.map { Self.labels($0.trimmingPrefix("*.")).joined(separator: ".") })
    }

    /// Whether a request must not go directly.
    func covers(_ request: HTTPClient.Request) -> Bool {
        let labels = Self.labels(request.host[...])
        // No top-level domain is a number, and the resolver reads even `127.1` as an address.
        let isAddress = request.host.contains(":") || labels.last?.allSatisfy(\.isNumber) == true
        guard isSet, request.useTLS, !isAddress, !exceptions.contains("*") else { return false }
        return labels.indices.allSatisfy { first in
            let domain = labels[first...].joined(separator: ".")
            return exceptions.isDisjoint(with: [domain, "\(domain):\(request.port)"])
        }
    }

    private static func labels(_ name: Substring) -> [Substring] {
        name.lowercased().split(separator: ".")
    }

    private static func proxy(at address: String) -> HTTPClient.Configuration.Proxy? {
        guard
            let url = URLComponents(
                string: address.contains("://") ? address : "http://" + address),
            url.scheme?.lowercased() == "http", ["", "/"].contains(url.path), url.query == nil,
            url.fragment == nil, (1...65_535).contains(url.port ?? 80),
            let host = url.host?.filter({ $0 != "[" && $0 != "]" }), !host.isEmpty
        else { return nil }
        return .server(
            host: host, port: url.port ?? 80,
            authorization: url.user.map { .basic(username: $0, password: url.password ?? "") })
    }
}
