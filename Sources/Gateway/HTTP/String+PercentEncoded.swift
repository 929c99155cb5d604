import Bytes

extension String {
    /// Fit for any part of a URL or a form: all but the unreserved characters of RFC 3986 as `%XX`.
    package var percentEncoded: String {
        utf8.map { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
            default: "%" + Hex.encode([byte]).uppercased()
            }
        }.joined()
    }
}
