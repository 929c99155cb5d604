import Foundation
import Gateway
import Outbound
import Secrets
import Yams

extension SettingForm {
    /// The value that one text stands for.
    func value(of scalar: Node.Scalar) throws(SettingObjection) -> SettingValue {
        let text = scalar.string
        let word = text.lowercased()
        switch self {
        case _ where text.isEmpty, .list, .object:
            break
        case .objectOrOff:
            if ["off", "false", "no"].contains(word) { return false }
        case .text, .secret:
            return .text(text)
        case .pair:
            if ProviderSettings.Pair(text) != nil { return .text(text) }
        case .path:
            return .text(try Self.path(text))
        case .addressOrOff where ["off", "false", "no"].contains(word):
            return "off"
        case .address, .addressOrOff:
            return .text(try ListenAddress(text).description)
        case .peer:
            return .text(try ListenAddress(text, toConnect: true).description)
        case .url:
            return .text(try Self.url(text, schemes: ["https", "http"]))
        case .origin:
            // Pages without an address of their own say `null`.
            return text == "null" ? "null" : .text(try Self.url(text))
        case .range:
            if AddressRange(text) != nil { return .text(text) }
        case .domain:
            return .text(try Self.domain(word))
        case .host:
            if HostAndPort(text) != nil { return .text(text) }
        case .contact:
            let isMail = text.wholeMatch(of: /mailto:[^\s@]+@[^\s@]+/) != nil
            if isMail || text.hasPrefix("https://") && WebAddress(text) != nil {
                return .text(text)
            }
        case .choice(let words):
            if words.contains(word) { return .text(word) }
            throw SettingObjection(
                "expected \(expectation)"
                    + (Spelling.nearest(to: word, among: words).map { "; did you mean \($0)?" }
                        ?? ""))
        case .toggle:
            if ["true", "on", "yes"].contains(word) { return true }
            if ["false", "off", "no"].contains(word) { return false }
        case .number(let range, _):
            guard !scalar.isQuoted else {
                throw SettingObjection("expected \(expectation), without quotes")
            }
            if let number = Self.number(text), range.contains(number) { return .number(number) }
        }
        throw SettingObjection("expected \(expectation)")
    }

    /// `~` is the home directory, as in a shell.
    private static func path(_ text: String) throws(SettingObjection) -> String {
        if text == "~" || text.hasPrefix("~/") { return NSHomeDirectory() + text.dropFirst() }
        guard !text.hasPrefix("~"), !text.hasPrefix("$") else {
            throw SettingObjection("write the whole path, as /srv/magpie")
        }
        return text
    }

    /// A whole number as JSON may have it: `1e3` is 1000, and so is `1000.0`.
    private static func number(_ text: String) -> Int? {
        let digits = text.hasPrefix("-") ? text.dropFirst() : text[...]
        guard let first = digits.utf8.first, (0x30...0x39).contains(first),
            digits.utf8.allSatisfy({ (0x30...0x39).contains($0) || "+-.eE".utf8.contains($0) }),
            digits == "0" || !digits.hasPrefix("0") || digits.hasPrefix("0.")
        else { return nil }
        return Int(text) ?? Double(text).flatMap { Int(exactly: $0) }
    }

    /// A URL of one of the schemes, or of any.
    static func url(
        _ text: String, schemes: [String]? = nil
    ) throws(SettingObjection) -> String {
        let example = "expected a URL, as https://chat.example.org"
        guard !text.contains(where: { $0.isWhitespace || "*?#\"".contains($0) }) else {
            throw SettingObjection(example)
        }
        guard let end = text.firstRange(of: "://") else {
            let isHost = text.first.map { $0.isLetter || $0.isNumber || $0 == "[" } ?? false
            throw SettingObjection(
                isHost && !text.contains(":/") ? "write https://\(text)" : example)
        }
        let scheme = text[..<end.lowerBound].lowercased()
        let rest = text[end.upperBound...]
        guard let first = rest.first, !"/:@".contains(first), !scheme.isEmpty,
            schemes?.contains(scheme) ?? true
        else { throw SettingObjection(example) }
        return "\(scheme)://\(rest)"
    }

    /// A name that an authority may certify.
    private static func domain(_ text: String) throws(SettingObjection) -> String {
        guard !text.hasPrefix("*.") else {
            throw SettingObjection("name each host, since certificates for * need the DNS")
        }
        guard ClusterCertificates.isDNSName(text), AddressRange(text) == nil else {
            let isForeign = text.utf8.contains { $0 >= 0x80 }
            throw SettingObjection(
                isForeign
                    ? "write the name as the DNS has it, with xn--"
                    : "expected a host name, as chat.example.org")
        }
        return text
    }
}
