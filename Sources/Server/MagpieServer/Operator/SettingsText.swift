import Bytes
import Foundation
import Yams

/// The text of a settings file in YAML, in which single keys are changed. Everything else stays as
/// its operator wrote it, comments included.
package struct SettingsText: Equatable {
    /// What a key may be given.
    package enum Value: Equatable, Sendable {
        /// One text.
        case text(String)
        /// A list of texts.
        case list([String])

        fileprivate var yaml: String {
            switch self {
            case .text(let text): Self.quoted(text)
            case .list(let texts): "[\(texts.map(Self.quoted).joined(separator: ", "))]"
            }
        }

        fileprivate init?(_ node: Node) {
            switch node {
            case .scalar(let scalar): self = .text(scalar.string)
            case .sequence(let items): self = .list(items.compactMap { $0.scalar?.string })
            default: return nil
            }
        }

        /// Names, paths, URLs and counts can stand bare; anything else gets quotes, as in JSON.
        private static func quoted(_ text: String) -> String {
            if UInt32(text)?.description == text { return text }
            let isPlain =
                text.first.map { $0.isLetter || $0 == "/" } ?? false
                && text.last != ":"
                && text.utf8.allSatisfy {
                    (0x30...0x39).contains($0) || (0x41...0x5A).contains($0)
                        || (0x61...0x7A).contains($0) || "._/:@+-".utf8.contains($0)
                }
            return isPlain ? text : JSONText.quoted(text)
        }
    }

    /// The file's text.
    package private(set) var text: String
    private var keys: [String: Node]

    /// The settings of a file; throws what is wrong with it.
    package init(_ text: String) throws(ConfigurationError) {
        self.text = text
        keys = try Self.read(text)
    }

    private static func read(_ text: String) throws(ConfigurationError) -> [String: Node] {
        do {
            guard let root = try Yams.compose(yaml: text), root.null == nil else { return [:] }
            guard let mapping = root.mapping else {
                throw ConfigurationError("expected lines of the form KEY: VALUE")
            }
            return Dictionary(
                mapping.compactMap { pair in pair.key.scalar.map { ($0.string, pair.value) } },
                uniquingKeysWith: { first, _ in first })
        } catch let error as ConfigurationError {
            throw error
        } catch YamlError.parser(_, let problem, let mark, _),
            YamlError.scanner(_, let problem, let mark, _)
        {
            throw ConfigurationError("line \(mark.line), column \(mark.column): \(problem)")
        } catch {
            throw ConfigurationError("\(error)")
        }
    }

    /// What a key has; nil when it is absent or no text or list.
    package subscript(key: String) -> Value? { keys[key].flatMap(Value.init) }

    /// Gives a key a value, or takes the key out. Throws when the file is written in a way that
    /// this can't change without touching something else; the text is as it was then.
    package mutating func set(_ key: String, _ value: Value?) throws(ConfigurationError) {
        guard self[key] != value || (value == nil && keys[key] != nil) else { return }
        let lineEnds: [Character] = ["\n", "\r\n", "\r"]
        let lineEnd = String(text.first(where: lineEnds.contains) ?? "\n")
        var lines = text.split(omittingEmptySubsequences: false, whereSeparator: lineEnds.contains)
            .map(String.init)
        let line = value.map { "\(key): \($0.yaml)" }
        if let old = Self.extent(of: key, in: lines) {
            lines.replaceSubrange(old, with: line.map { [$0] } ?? [])
        } else if let line {
            // Beside the comment that explains the key, or at the end.
            let comment = lines.firstIndex { $0.hasPrefix("#") && Self.key($0.dropFirst()) == key }
            let end = lines.last == "" ? lines.count - 1 : lines.count
            lines.insert(line, at: comment.map { $0 + 1 } ?? end)
        }
        let changed = lines.joined(separator: lineEnd)
        var expected = keys
        expected[key] = nil
        guard var found = try? Self.read(changed),
            found.removeValue(forKey: key).flatMap(Value.init) == value, found == expected
        else {
            let wanted = line.map { "write \"\($0)\" into it" } ?? "take \(key) out of it"
            throw ConfigurationError("its form is too unusual to be changed safely: \(wanted)")
        }
        text = changed.hasSuffix(lineEnd) ? changed : changed + lineEnd
        keys = try Self.read(text)
    }

    /// The key that a line at the margin begins with.
    private static func key(_ line: some StringProtocol) -> String? {
        guard let colon = line.firstIndex(of: ":") else { return nil }
        let name = line[..<colon].trimmingCharacters(in: [" ", "\"", "'"])
        return name.isEmpty ? nil : name
    }

    /// The lines of a key and its value. A value goes on over lines that are indented, and over
    /// the items of a list, which may stand at the margin.
    private static func extent(of key: String, in lines: [String]) -> Range<Int>? {
        let start = lines.firstIndex { line in
            line.first.map { !" #-".contains($0) } ?? false && Self.key(line) == key
        }
        guard let start else { return nil }
        let rest = lines[(start + 1)...]
        let end = rest.firstIndex { !($0.hasPrefix(" ") || $0.hasPrefix("-")) } ?? lines.endIndex
        return start..<end
    }
}
