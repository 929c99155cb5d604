/// Strings in JSON, which are safe to print on a terminal and whose size is counted.
package enum JSONText {
    /// The text in quotes. If it takes more than `bytesMax` between them, it is cut after a whole
    /// character and ends with an ellipsis.
    package static func quoted(_ text: String, bytesMax: Int = .max) -> String {
        if text.utf8.count <= bytesMax, text.utf8.allSatisfy(isPlain) { return "\"\(text)\"" }
        let ellipsis = "…"
        var (whole, cut) = ("", 0)
        for character in text {
            for scalar in character.unicodeScalars { whole += escaped(scalar) }
            if whole.utf8.count > bytesMax {
                return "\"\(String(decoding: whole.utf8.prefix(cut), as: UTF8.self))\(ellipsis)\""
            }
            if whole.utf8.count <= bytesMax - ellipsis.utf8.count { cut = whole.utf8.count }
        }
        return "\"\(whole)\""
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x7F && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\"", "\\": "\\\(scalar)"
        case "\n": "\\n"
        // A terminal would obey these: controls, line breaks, and what turns the direction.
        case "\0"..<" ", "\u{7F}"..."\u{9F}", "\u{2028}"..."\u{202E}", "\u{2066}"..."\u{2069}":
            "\\u" + String(String(0x10000 + scalar.value, radix: 16).dropFirst())
        default: String(scalar)
        }
    }
}
