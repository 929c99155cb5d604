/// Why an authority gave no certificate: one line for people, with what to do about it.
package struct ACMEError: Error, Sendable, CustomStringConvertible {
    /// The line.
    package let description: String
    /// How many seconds the authority wants to be left alone, when it said so.
    let retryAfter: Int64?

    init(_ description: String, retryAfter: Int64? = nil) {
        self.description = description
        self.retryAfter = retryAfter
    }
}

extension String {
    /// A text from outside as it may stand in a log: one line, bounded, nothing invisible.
    var forPeople: String {
        let shown = unicodeScalars.prefix(600).map { scalar -> Character in
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .unassigned:
                " "
            default: Character(scalar)
            }
        }
        return String(shown) + (unicodeScalars.count > 600 ? "…" : "")
    }
}
