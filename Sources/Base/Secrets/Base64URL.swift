import FoundationEssentials

/// Base64 with the URL alphabet and no padding (RFC 4648 §5).
package enum Base64URL {
    /// The text of `bytes`.
    package static func encode(_ bytes: [UInt8]) -> String {
        Data(bytes).base64EncodedString(options: [.base64URLAlphabet, .omitPaddingCharacter])
    }

    /// The bytes of `text`; nil when it is not canonical base64url.
    package static func decode(_ text: String) -> [UInt8]? {
        let usual = text.utf8.map {
            $0 == UInt8(ascii: "-")
                ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
        }
        let padding = repeatElement(UInt8(ascii: "="), count: -usual.count & 3)
        guard let bytes = Data(base64Encoded: Data(usual + padding)).map([UInt8].init) else {
            return nil
        }
        return encode(bytes) == text ? bytes : nil
    }
}
