extension String {
    /// A text from outside as it may stand in a log: one line, bounded, nothing invisible.
    package var forPeople: String {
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
