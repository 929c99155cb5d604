/// Settings that make no sense.
package struct ConfigurationError: Error, Equatable, Sendable {
    /// One sentence for each mistake: what is wrong, where, and what would be right.
    package let mistakes: [String]
    /// Whether options of the command line are among them.
    package let isUsage: Bool

    /// Some mistakes.
    init(_ mistakes: [String], isUsage: Bool = false) {
        self.mistakes = mistakes
        self.isUsage = isUsage
    }

    package init(_ mistake: String) { self.init([mistake]) }
}

extension ConfigurationError: CustomStringConvertible {
    /// A line for each mistake.
    package var description: String { mistakes.joined(separator: "\n") }
}
