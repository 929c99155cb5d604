import Bytes
import Encodings

/// The addresses that a link may have: `http`, `https` and `mailto`.
enum Address {
    static let schemes = ["http://", "https://", "mailto:"]

    /// The address without any sign that could end it within markup; nil if it is not valid.
    static func encoded(_ address: String) -> String? {
        let text = MarkedText(plain: address.trimmed)
        guard let scheme = schemes.first(where: { text.has($0, at: 0) }) else { return nil }
        let start = scheme.utf8.count
        let end = text.index(from: start) { $0 == "/" || $0 == "?" || $0 == "#" }
        let authority = text.string(start..<end)
        guard scheme == "mailto:" ? start < text.count : isValid(authority) else { return nil }
        return scheme + encode(authority, keeping: "[]") + encode(text.string(end..<text.count))
    }

    private static func isValid(_ authority: String) -> Bool {
        let host = authority.parts(separatedBy: "@").last ?? ""
        let parts = (host.parts(separatedBy: "]").last ?? "").parts(separatedBy: ":")
        let port = parts.count == 2 ? parts[1].nonEmpty : nil
        return !host.isEmpty && !host.begins(with: ":") && parts.count <= 2
            && port.map { UInt16($0) != nil } ?? true
            && host.unicodeScalars.allSatisfy {
                !$0.isASCII || $0.isAlphanumeric || "-._:[]".unicodeScalars.contains($0)
            }
    }

    private static func encode(_ text: String, keeping more: String = "") -> String {
        let marks = Array("-._~:/?#@!$&'*+,;=%\(more)".unicodeScalars)
        var result = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            if scalar.isAlphanumeric || marks.contains(scalar) {
                result.append(scalar)
            } else {
                result += PercentEncoding.encode(String(scalar)).unicodeScalars
            }
        }
        return String(result)
    }
}
