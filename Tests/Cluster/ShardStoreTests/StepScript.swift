import Testing

/// Checks a script for a step machine. Each line is an input, and after `->` the actions that it
/// must cause, separated by semicolons. `perform` gets the words of the input.
func checkScript(_ script: String, perform: ([String]) -> [String]) {
    for (number, line) in script.split(separator: "\n").enumerated() {
        let sides = line.split(separator: " -> ")
        let actions = perform(sides[0].split(separator: " ").map(String.init))
        let expected = sides.count > 1 ? String(sides[1]) : ""
        #expect(actions.joined(separator: "; ") == expected, "line \(number + 1): \(sides[0])")
    }
}
