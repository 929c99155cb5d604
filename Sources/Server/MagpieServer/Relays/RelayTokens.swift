import Foundation

/// A file of relay tokens: one on each line, with comments behind `#`.
enum RelayTokens {
    private static let lengths = 16...512

    static func read(_ path: String) throws(ConfigurationError) -> [String] {
        let text = try ConfigurationError.text(of: path)
        var tokens: [String] = []
        for (index, line) in text.split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline
        ).enumerated() {
            let token = line.prefix { $0 != "#" }.trimmingCharacters(
                in: .whitespaces)
            if token.isEmpty { continue }
            guard lengths.contains(token.utf8.count),
                token.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
            else {
                throw ConfigurationError(
                    "\(path):\(index + 1): a token is one word of 16 to 512 ASCII characters; "
                        + "make one with: openssl rand -hex 32")
            }
            tokens.append(token)
        }
        return tokens
    }

    /// A relay's own file has exactly one.
    static func readOne(_ path: String) throws(ConfigurationError) -> String {
        let tokens = try read(path)
        guard tokens.count == 1 else {
            throw ConfigurationError(
                "\(path) holds \(tokens.count) tokens; write this relay's token into it, alone")
        }
        return tokens[0]
    }
}
