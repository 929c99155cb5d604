/// The rules of the names with which people sign in.
package enum UserName {
    /// The one form of a user name: what phones, input methods and copying add to the letters is
    /// taken away. `Anna`, ` anna `, `@anna`, `Ａｎｎａ` and an `anna` with an invisible character all
    /// mean `anna`.
    ///
    /// A valid name is its own form, so that identifiers stay what they are. What has no place in
    /// names stays as well, to be refused.
    package static func fold(_ name: String) -> String {
        var folded = String.UnicodeScalarView()
        for scalar in name.unicodeScalars where !scalar.properties.isDefaultIgnorableCodePoint {
            switch scalar.value {
            // The full-width forms of ASCII.
            case 0xFF01...0xFF5E:
                folded.append(contentsOf: lowercase(scalar.value - 0xFEE0))
            // The capital of i on Turkish keyboards; its own lower case has two scalars.
            case 0x0130: folded.append("i")
            default: folded.append(contentsOf: lowercase(scalar.value))
            }
        }
        let isSpace: (Unicode.Scalar) -> Bool = { $0.properties.isWhitespace }
        guard let first = folded.firstIndex(where: { !isSpace($0) }),
            let last = folded.lastIndex(where: { !isSpace($0) })
        else { return "" }
        return String(folded[first...last].dropFirst(folded[first] == "@" ? 1 : 0))
    }

    private static func lowercase(_ value: UInt32) -> String.UnicodeScalarView {
        Unicode.Scalar(value)?.properties.lowercaseMapping.unicodeScalars ?? .init()
    }

    /// Why a text is no user name, or nil when it is one.
    package static func objection(to name: String) -> ServiceError? {
        name.utf8.allSatisfy(isAllowed) && (3...32).contains(name.utf8.count)
            ? nil : .invalid("username", "3 to 32 of a-z 0-9 _ . -")
    }

    /// A valid name that resembles any text or email address, with room for a suffix.
    package static func suggestion(from text: String) -> String {
        let bytes = fold(text).prefix { $0 != "@" }.utf8.filter(isAllowed).prefix(24)
        return (bytes.count < 3 ? "user" : "") + String(decoding: bytes, as: UTF8.self)
    }

    /// The names that may be meant by the words of a text that begin with `@`. A dot or dash at the
    /// end of such a word may belong to the sentence.
    package static func tags(in text: String) -> Set<String> {
        var tags: Set<String> = []
        for word in text.lowercased().utf8.split(
            separator: UInt8(ascii: "@"), omittingEmptySubsequences: false
        ).dropFirst() {
            var name = Array(word.prefix(40).prefix(while: isAllowed))
            tags.insert(String(decoding: name, as: UTF8.self))
            while let last = name.popLast(), "._-".utf8.contains(last) {
                tags.insert(String(decoding: name, as: UTF8.self))
            }
        }
        return tags
    }

    private static func isAllowed(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x61...0x7A, 0x30...0x39, 0x5F, 0x2E, 0x2D: true
        default: false
        }
    }
}
