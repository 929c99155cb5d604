/// Names of people, groups, devices and files. They stand in lists, logs, terminals and tables
/// beside words of others, so they have nothing that breaks a line, moves a cursor or turns the
/// writing.
package enum ShownName {
    /// Why a text is none, or nil when it is one.
    package static func objection(to text: String, field: String) -> ServiceError? {
        guard let wrong = text.unicodeScalars.first(where: { !isPlain($0) }) else { return nil }
        let code = String(wrong.value, radix: 16, uppercase: true)
        let number = String(repeating: "0", count: max(0, 4 - code.count)) + code
        return .invalid(
            field, "has a line break or an invisible control character, U+\(number): remove it")
    }

    /// The text without what has no place in it.
    package static func cleaned(_ text: String) -> String {
        if text.unicodeScalars.allSatisfy(isPlain) { return text }
        return String(String.UnicodeScalarView(text.unicodeScalars.filter(isPlain)))
    }

    /// A name that every file system takes and that leads into no other folder. A long one keeps
    /// its end, which says the type.
    package static func fileName(_ text: String) -> String {
        let unsafe = #"/\:*?"<>|"#.unicodeScalars
        var name = cleaned(text).unicodeScalars.map { unsafe.contains($0) ? "_" : $0 }
        if name.count > 50 { name.removeSubrange(40..<name.count - 10) }
        while name.last == "." || name.last == " " { name.removeLast() }
        return String(String.UnicodeScalarView(name))
    }

    private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x20..<0x7F: return true
        // What turns the direction of everything behind it.
        case 0x202A...0x202E, 0x2066...0x2069: return false
        default: break
        }
        switch scalar.properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: return false
        default: return true
        }
    }
}
