import ChatText

// These work on bytes and scalars: a combining mark after a slash must not hide the slash.
extension String {
    var pathParts: [String] { parts(separatedBy: "/").filter { !$0.isEmpty } }

    var fileName: String { pathParts.last ?? "" }

    /// All up to and including the last slash.
    var folder: String {
        utf8.lastIndex(of: UInt8(ascii: "/")).map { String(decoding: utf8[...$0], as: UTF8.self) }
            ?? ""
    }

    /// In lower case, without the dot.
    var fileExtension: String {
        fileName.parts(separatedBy: ".").dropFirst().last?.lowercased() ?? ""
    }

    /// The file's name without its extension.
    var fileStem: String {
        let parts = fileName.parts(separatedBy: ".")
        return parts.prefix(max(1, parts.count - 1)).joined(separator: ".")
    }
}

extension Set<String> {
    /// The words of lines such as `"one|two"`.
    init(listing lines: String...) { self.init(lines.flatMap { $0.parts(separatedBy: "|") }) }
}
