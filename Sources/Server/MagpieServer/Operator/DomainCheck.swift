import Foundation
import NIOCore
import Secrets

/// Whether a name can be a server's, and leads to this machine.
package enum DomainCheck: Equatable, Sendable {
    /// All addresses of the name are this machine's.
    case here
    /// The name is this machine's own in its file of hosts, so what others see is unknown.
    case hidden
    /// The name has no address.
    case missing
    /// Nobody could say; why, in the system's words.
    case unanswered(String)
    /// These addresses are not of this machine, which has others that the world can reach.
    case elsewhere([String], own: [String])
    /// The machine has no address that the world can reach, as behind a router: who knows.
    case unknown([String])

    /// What is wrong with a name for a public server; nil when nothing is.
    package static func objection(to name: String) -> String? {
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        if name.contains("/") || name.contains(":") || name.contains("@") {
            return "expected a name alone, as chat.example.org"
        }
        if labels.count > 1, labels.allSatisfy({ !$0.isEmpty && $0.allSatisfy(\.isNumber) }) {
            return "this is an address; a certificate needs a name, as chat.example.org"
        }
        guard name.utf8.allSatisfy({ $0 < 0x80 }) else {
            return "write it as the name's registry does, in ASCII, beginning with xn--"
        }
        guard ClusterCertificates.isDNSName(name) else {
            return "a name has letters, digits and hyphens between its dots"
        }
        guard labels.count > 1 else {
            return "a public name has a dot, as chat.example.org"
        }
        return nil
    }

    /// Looks the name up, and compares its addresses with the machine's.
    package static func lookUp(_ name: String) -> DomainCheck {
        let devices = (try? System.enumerateDevices()) ?? []
        switch addresses(of: name) {
        case .success(let found) where found.isEmpty: return .missing
        case .success(let found):
            return compare(found, own: devices.compactMap { $0.address?.plainHost })
        case .failure(let reason): return .unanswered(reason.description)
        }
    }

    /// What follows from the addresses of a name and of a machine.
    static func compare(_ found: [String], own: [String]) -> DomainCheck {
        if found.allSatisfy({ $0.hasPrefix("127.") || $0 == "::1" }) { return .hidden }
        let strange = found.filter { !own.contains($0) }
        guard !strange.isEmpty else { return .here }
        let reachable = own.filter { !isClosed($0) }
        // An address of a family in which the machine has none may be its router's.
        let wrong = strange.filter { address in
            reachable.contains { $0.contains(":") == address.contains(":") }
        }
        return wrong.isEmpty ? .unknown(strange) : .elsewhere(wrong, own: reachable)
    }

    /// Whether the world cannot reach an address: it is private, shared by a provider's customers,
    /// or of one link.
    private static func isClosed(_ address: String) -> Bool {
        let parts = address.split(separator: ".").map { Int($0) ?? 0 }
        guard parts.count == 4 else {
            return address == "::1"
                || ["fc", "fd", "fe8", "fe9", "fea", "feb"].contains { address.hasPrefix($0) }
        }
        return switch (parts[0], parts[1]) {
        case (10, _), (127, _), (100, 64...127), (169, 254), (172, 16...31), (192, 168): true
        default: false
        }
    }

    /// EAI_NODATA, which glibc shows to GNU sources alone.
    private static let noData: Int32 = -5

    private static func addresses(of name: String) -> Result<[String], ConfigurationError> {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(name, nil, &hints, &first)
        // The name has none, or none of the kinds asked for.
        if code == EAI_NONAME || code == Self.noData { return .success([]) }
        guard code == 0 else {
            return .failure(ConfigurationError(String(cString: gai_strerror(code))))
        }
        defer { freeaddrinfo(first) }
        let all = sequence(first: first) { $0?.pointee.ai_next }.prefix { $0 != nil }
        let texts = all.compactMap { entry -> String? in
            guard let info = entry?.pointee, let address = info.ai_addr else { return nil }
            var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            let length = socklen_t(text.count)
            guard
                getnameinfo(address, info.ai_addrlen, &text, length, nil, 0, NI_NUMERICHOST) == 0
            else { return nil }
            return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init), as: UTF8.self)
        }
        return .success(texts)
    }
}
