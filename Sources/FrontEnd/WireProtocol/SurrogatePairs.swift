/// Works round a fault of SwiftProtobuf 1.39, which joins the halves of an escaped surrogate pair
/// with OR where it must add. In JSON, characters of planes 2, 4, 6 and so on would silently become
/// others: rare Han, and the tags of the Scottish flag. Python's `json` writes such escapes.
enum SurrogatePairs {
    private static let backslash = UInt8(ascii: "\\")
    /// A backslash, `u` and four digits.
    private static let escapeBytes = 6

    /// The same JSON with each such pair in UTF-8. Whatever is malformed stays for the parser.
    static func unescaped(in json: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var (copied, next) = (0, 0)
        while next < json.count, let start = json[next...].firstIndex(of: backslash) {
            // The second byte may be an escaped backslash, which begins nothing.
            next = start + 2
            guard let lead = unit(in: json, at: start), UTF16.isLeadSurrogate(lead),
                let trail = unit(in: json, at: start + escapeBytes), UTF16.isTrailSurrogate(trail)
            else { continue }
            result += json[copied..<start]
            result += String(decoding: [lead, trail], as: UTF16.self).utf8
            next = start + 2 * escapeBytes
            copied = next
        }
        return copied == 0 ? json : result + json[copied...]
    }

    private static func unit(in json: [UInt8], at start: Int) -> UInt16? {
        guard start + escapeBytes <= json.count, json[start] == backslash,
            json[start + 1] == UInt8(ascii: "u")
        else { return nil }
        let digits = json[(start + 2)..<(start + escapeBytes)]
        return UInt16(String(decoding: digits, as: UTF8.self), radix: 16)
    }
}
