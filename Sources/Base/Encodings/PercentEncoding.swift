import Foundation

/// The percent-encoding of RFC 3986, for URLs, forms and header fields.
package enum PercentEncoding {
    /// `CharacterSet.alphanumerics` has the letters of all scripts.
    private static let alphanumerics: CharacterSet = CharacterSet.alphanumerics.intersection(
        CharacterSet(charactersIn: "0"..."z"))

    /// Writes every byte of `text` as `%XX`, except ASCII letters, digits and `marks`. The default
    /// marks are the unreserved ones, so the result fits any part of a URL or a form.
    package static func encode(_ text: String, keeping marks: String = "-._~") -> String {
        let kept = alphanumerics.union(CharacterSet(charactersIn: marks))
        return text.addingPercentEncoding(withAllowedCharacters: kept) ?? ""
    }

    /// The bytes of a form's name or value, by the URL standard: `+` is a space, and a `%` without
    /// two digits stands for itself. Foundation refuses such a `%`, and knows no charset but UTF-8.
    static func decode(form field: some Collection<UInt8>) -> [UInt8] {
        var (bytes, rest): ([UInt8], _) = ([], field[...])
        while let byte = rest.popFirst() {
            let digits = byte == UInt8(ascii: "%") ? rest.prefix(2).compactMap(digit) : []
            if digits.count == 2 {
                bytes.append(digits[0] << 4 | digits[1])
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        return bytes
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        Character(Unicode.Scalar(byte)).hexDigitValue.map(UInt8.init)
    }
}
