/// Strings in JSON, which are safe to print on a terminal and whose size is counted.
package enum JSONText {
    /// The text in quotes. If it takes more than `bytesMax` between them, it is cut after a whole
    /// character and ends with an ellipsis.
    package static func quoted(_ text: String, bytesMax: Int = .max) -> String {
        var json: [UInt8] = []
        write(text, to: &json)
        if json.count - 2 <= bytesMax { return String(decoding: json, as: UTF8.self) }
        let ellipsis = "…"
        var size = ellipsis.utf8.count
        let kept = text.prefix {
            size += quoted(String($0)).utf8.count - 2
            return size <= bytesMax
        }
        return quoted(String(kept) + ellipsis)
    }

    /// Appends the text in quotes.
    static func write(_ text: String, to json: inout [UInt8]) {
        json.append(UInt8(ascii: "\""))
        let bytes = text.utf8Span.span
        if bytes.withUnsafeBufferPointer({ $0.allSatisfy(isPlain) }) {
            json += text.utf8
        } else {
            for scalar in text.unicodeScalars {
                if let escape = escape(of: scalar) {
                    json += escape.utf8
                } else {
                    UTF8.encode(scalar) { json.append($0) }
                }
            }
        }
        json.append(UInt8(ascii: "\""))
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x7F && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    private static func escape(of scalar: Unicode.Scalar) -> String? {
        switch scalar {
        case "\"", "\\": "\\\(scalar)"
        case "\n": "\\n"
        // A terminal would obey these: controls, line breaks, and what turns the direction.
        case "\0"..<" ", "\u{7F}"..."\u{9F}", "\u{2028}"..."\u{202E}", "\u{2066}"..."\u{2069}":
            "\\u" + String(String(0x10000 + scalar.value, radix: 16).dropFirst())
        default: nil
        }
    }
}
