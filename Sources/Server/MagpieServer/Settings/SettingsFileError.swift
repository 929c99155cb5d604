import Yams

/// Says in words for people what the YAML parser says in those of its grammar.
enum SettingsFileError {
    /// "LINE:COLUMN: what stands there; the remedy".
    static func sentence(for error: YamlError) -> String {
        switch error {
        case .scanner(let context, let problem, let mark, let yaml),
            .parser(let context, let problem, let mark, let yaml),
            .composer(let context, let problem, let mark, let yaml):
            let rest = rest(of: yaml, from: mark)
            if rest.isEmpty {
                let end = SettingsFile.mark(of: yaml.endIndex, in: yaml)
                let start = context.flatMap {
                    self.rest(of: yaml, from: $0.mark).isEmpty ? nil : $0
                }
                let open = start.map { "what began at \($0.mark)" } ?? "it"
                return "\(end): the file ends before \(open) is complete; it may be cut off"
            }
            // Text from web pages has such spaces; the parser stumbles over what comes after.
            if let space = yaml.firstRange(of: ":\u{A0}") {
                return "\(SettingsFile.mark(of: space.lowerBound, in: yaml)): a no-break space "
                    + "stands behind this colon; write a plain one"
            }
            // A key without a colon is noticed on a later line.
            let isLate = problem.contains("could not find expected ':'")
            let place = isLate ? context?.mark ?? mark : mark
            return "\(place): \(remedy(for: problem, at: rest.first ?? " "))"
        case .duplicatedKeysInMapping(let keys, let context):
            let keys = keys.map(\.escaped).joined(separator: " and ")
            return "\(context.mark): \(keys) is given twice; keep one"
        case .reader(_, let offset, _, let yaml):
            let place = yaml.index(
                yaml.startIndex, offsetBy: offset ?? 0, limitedBy: yaml.endIndex)
            return "\(SettingsFile.mark(of: place ?? yaml.endIndex, in: yaml)): "
                + "a control character stands here; remove it, or save the file as UTF-8"
        default:
            return " \(error)"
        }
    }

    /// What stands there and behind it; empty when that is white space.
    private static func rest(of text: String, from mark: Mark) -> Substring {
        var rest = text[...]
        for _ in 1..<max(mark.line, 1) {
            guard let end = rest.firstIndex(where: \.isNewline) else { return "" }
            rest = rest[rest.index(after: end)...]
        }
        let scalars = rest.unicodeScalars
        let start = scalars.index(
            scalars.startIndex, offsetBy: mark.column - 1, limitedBy: scalars.endIndex)
        rest = Substring(scalars[(start ?? scalars.endIndex)...])
        return rest.allSatisfy(\.isWhitespace) ? "" : rest
    }

    private static func remedy(for problem: String, at character: Character) -> String {
        let found = "\"\(String(character).escaped)\""
        let remedies = [
            (
                "cannot start any token",
                character == "\t"
                    ? "a tab stands here; indent with spaces"
                    : "\(found) cannot begin a value; put the value in quotes"
            ),
            (
                "mapping values are not allowed",
                "this colon is in the middle of a value; quote the value, or mend the lines around"
            ),
            (
                "could not find expected ':'",
                "a line without a colon; expected KEY: VALUE, with a space after the colon"
            ),
            (
                "did not find expected ','",
                "\(found) stands where a comma or a closing bracket is expected"
            ),
            ("did not find expected", "this line is not indented as those around it; align them"),
            ("another document", "a second document begins here; keep one in a file"),
        ]
        return remedies.first { problem.contains($0.0) }?.1 ?? "\(found) stands here: \(problem)"
    }
}
