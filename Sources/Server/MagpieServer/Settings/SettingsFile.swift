import Bytes
import Foundation
import Yams

/// A configuration file as a tree whose nodes know where they stand: YAML, or JSON, which may have
/// comments and commas at the end of lists.
enum SettingsFile {
    /// Settings by their keys. Throws what is wrong, with `path` as the name of the file.
    static func members(in text: String, named path: String) throws(ConfigurationError)
        -> Node.Mapping
    {
        let root: Node?
        do {
            root = try Yams.compose(yaml: asYAML(text))
        } catch let error as YamlError {
            throw ConfigurationError("\(path):\(SettingsFileError.sentence(for: error))")
        } catch {
            throw ConfigurationError("\(path): \(error)")
        }
        guard let root, !root.isNothing else { return Node.Mapping([]) }
        guard let settings = root.mapping else {
            throw ConfigurationError(
                "\(path):\(root.mark.map { "\($0)" } ?? "1:1"): no setting stands here; "
                    + "expected lines as memory: 512, with a space after the colon")
        }
        return settings
    }

    /// YAML includes JSON, but for its comments, its tabs and some escapes. `JSONDecoder` reads
    /// these too, but names no line for a mistake, and takes one of two equal keys silently.
    private static func asYAML(_ text: String) -> String {
        guard text.starts(with: /\s*[{\/]/) else { return text }
        return text.replacing(
            /"(?:\\.|[^"\\])*"|'[^']*'|:\/\/|(\t|\/\/.*|\/\*[\s\S]*?\*\/)/.matchingSemantics(
                .unicodeScalar)
        ) {
            if let blank = $0.1 { return String(blank.map { $0.isNewline ? $0 : " " }) }
            let value = try? JSONDecoder().decode(String.self, from: Data($0.0.utf8))
            return value.map { JSONText.quoted($0) } ?? String($0.0)
        }
    }

    /// Line and column of a place, as the parser counts them.
    static func mark(of place: String.Index, in text: String) -> String {
        let lines = text[..<place].split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return "\(lines.count):\((lines.last?.unicodeScalars.count ?? 0) + 1)"
    }
}
