import Foundation
import Yams

/// A configuration file as a tree whose nodes know where they stand: YAML, or JSON, which may have
/// comments and commas at the end of lists.
enum SettingsFile {
    /// What is in a file.
    static func bytes(of path: String) throws(ConfigurationError) -> [UInt8] {
        var isDirectory: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) else {
            throw ConfigurationError("\(path): there is no such file")
        }
        guard !isDirectory.boolValue else {
            throw ConfigurationError("\(path) is a directory; name the file in it")
        }
        guard let bytes = FileManager.default.contents(atPath: path) else {
            throw ConfigurationError("\(path) cannot be read; let this user read it")
        }
        return [UInt8](bytes)
    }

    /// Settings by their keys; none when there are no bytes. Throws what is wrong, with `path` as
    /// the name of the file.
    static func members(
        in bytes: [UInt8], named path: String
    ) throws(ConfigurationError) -> Node.Mapping {
        let text = text(of: bytes)
        if let place = text.unicodeScalars.firstIndex(of: "\u{FFFD}") {
            throw ConfigurationError(
                "\(path):\(mark(of: place, in: text)): a character that is not UTF-8 stands here; "
                    + "save the file as UTF-8")
        }
        let root: Node?
        do {
            root = try Yams.compose(yaml: JSONDialect.asYAML(text) ?? text)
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

    /// Decodes UTF-8, or UTF-16 as Windows saves it. What cannot be decoded becomes U+FFFD.
    private static func text(of bytes: [UInt8]) -> String {
        let isBig = bytes.starts(with: [0xFE, 0xFF]) || bytes.count > 1 && bytes[0] == 0
        let isLittle = bytes.starts(with: [0xFF, 0xFE]) || bytes.count > 1 && bytes[1] == 0
        let text: String
        if isBig || isLittle {
            let units = stride(from: 0, to: bytes.count - 1, by: 2).map { index in
                let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
                return isBig ? first << 8 | second : second << 8 | first
            }
            text = String(decoding: units, as: UTF16.self)
        } else {
            text = String(decoding: bytes, as: UTF8.self)
        }
        return String(text.unicodeScalars.drop { $0 == "\u{FEFF}" })
    }

    /// Line and column of a place, as the parser counts them.
    static func mark(of place: String.Index, in text: String) -> String {
        let lines = text[..<place].split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return "\(lines.count):\((lines.last?.unicodeScalars.count ?? 0) + 1)"
    }
}
