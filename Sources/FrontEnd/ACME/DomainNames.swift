import Foundation
import Outbound
import Secrets

/// The names that a certificate may be for: full DNS names that http-01 can prove.
package enum DomainNames {
    /// Let's Encrypt takes no more in one certificate.
    static let countMax = 100

    /// The names as DNS knows them: lower case, ASCII, each one once. Throws a line that says what
    /// is wrong with a name and what would be right.
    package static func checked(_ names: [String]) throws(ACMEError) -> [String] {
        var checked: [String] = []
        for name in names {
            let ascii = try ascii(name)
            if !checked.contains(ascii) { checked.append(ascii) }
        }
        guard (1...countMax).contains(checked.count) else {
            throw ACMEError("a certificate is for 1 to \(countMax) names, not for \(checked.count)")
        }
        return checked
    }

    private static func ascii(_ text: String) throws(ACMEError) -> String {
        let shown = "\"\(text.forPeople)\""
        if text.hasPrefix("*.") {
            throw ACMEError(
                "\(shown): a certificate for all names below one needs a proof in DNS, which "
                    + "Magpie doesn't give: list the names, or give a certificate as files")
        }
        if isAddress(text) {
            throw ACMEError(
                "\(shown) is an IP address, and the certificate is for a name: give the name that "
                    + "points to this address")
        }
        var name = text.hasSuffix(".") ? String(text.dropLast()) : text
        if !name.utf8.allSatisfy({ $0 < 0x80 }) { name = inASCII(name) ?? "" }
        name = name.lowercased()
        guard ClusterCertificates.isDNSName(name) else {
            throw ACMEError(
                "\(shown) is no DNS name: expected one as chat.example.org, without scheme, port "
                    + "and path; a name in another script can be given in its xn-- form")
        }
        return name
    }

    /// What DNS has for a name in another script (UTS #46), by Foundation's URL.
    private static func inASCII(_ name: String) -> String? {
        // Anything else would end the host within the URL.
        let isHost = name.unicodeScalars.allSatisfy { scalar in
            !scalar.isASCII || scalar == "-" || scalar == "." || scalar.properties.isAlphabetic
                || ("0"..."9").contains(scalar)
        }
        guard isHost else { return nil }
        let composed = name.precomposedStringWithCompatibilityMapping
        return URL(string: "https://\(composed)/")?.host
    }

    /// IPv6 has hexadecimal digits and colons alone; no top-level domain is a number.
    private static func isAddress(_ text: String) -> Bool {
        let isBracketed = text.hasPrefix("[") && text.hasSuffix("]")
        let inner = isBracketed ? text.dropFirst().dropLast() : text[...]
        if inner.filter({ $0 == ":" }).count > 1 {
            return inner.allSatisfy { $0.isHexDigit || $0 == ":" || $0 == "." }
        }
        return inner.split(separator: ".").last?.allSatisfy { $0.isASCII && $0.isNumber } ?? false
    }
}
