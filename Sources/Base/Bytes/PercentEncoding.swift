/// The percent-encoding of RFC 3986, for URLs, forms and header fields.
package enum PercentEncoding {
    /// Writes every byte of `text` as `%XX`, except ASCII letters, digits and `marks`. The default
    /// marks are the unreserved ones, so the result fits any part of a URL or a form.
    package static func encode(_ text: String, keeping marks: String = "-._~") -> String {
        var encoded: [UInt8] = []
        for byte in text.utf8 {
            if isAlphanumeric(byte) || marks.utf8.contains(byte) {
                encoded.append(byte)
            } else {
                encoded.append(UInt8(ascii: "%"))
                encoded.append(contentsOf: Hex.encode([byte]).uppercased().utf8)
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9": true
        default: false
        }
    }
}
