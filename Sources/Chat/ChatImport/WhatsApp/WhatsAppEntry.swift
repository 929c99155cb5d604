import ChatText

/// A header with the lines up to the next one: a message, or a notice of WhatsApp.
struct WhatsAppEntry {
    let header: WhatsAppHeader
    let line: Int
    /// Whether it opens the file.
    let isFirst: Bool
    /// What stands before the first colon: an author, a group, or half a notice. `WhatsAppCast`
    /// knows which.
    private(set) var label: String?
    /// What follows the label.
    private(set) var text: String
    /// The entry exceeds `ByteScanner.limit`, and `text` is only its beginning.
    private(set) var isTooLarge = false

    private static let quotes = Set("\"“”„«»".unicodeScalars)

    private init(_ header: WhatsAppHeader, line: Int, isFirst: Bool) {
        (self.header, self.line, self.isFirst, text) = (header, line, isFirst, header.rest)
        let scalars = (header.rest + " ").unicodeScalars
        let colon = scalars.indices.prefix(120).first {
            scalars[$0] == ":" && scalars[scalars.index(after: $0)].properties.isWhitespace
        }
        guard let colon else { return }
        label = String(scalars[..<colon])
        text = String(scalars[colon...].dropFirst(2).dropLast())
    }

    /// All behind the header.
    var whole: String { label.map { "\($0): \(text)" } ?? text }

    /// A tilde marks names that people gave themselves. Phone numbers have no-break signs. Nil if
    /// nothing else is there.
    static func name(_ spelling: String) -> String? {
        let scalars = spelling.visible.unicodeScalars.drop { $0 == "~" }.map {
            $0.properties.isWhitespace ? " " : $0 == "\u{2011}" ? "-" : $0
        }
        return String(String.UnicodeScalarView(scalars)).trimmed.nonEmpty
    }

    /// A phone number without its spacing, or else the name.
    static func id(of name: String) -> String {
        let bare = name.utf8.filter { !" -()".utf8.contains($0) }
        let isNumber =
            bare.first == UInt8(ascii: "+") && bare.dropFirst().allSatisfy { $0 &- 0x30 < 10 }
        return isNumber ? String(decoding: bare, as: UTF8.self) : name
    }

    static func quoteCount(in text: String) -> Int {
        text.unicodeScalars.count(where: quotes.contains)
    }

    /// Calls back with each entry of a chat, and with each line above the first. Returns the
    /// numbers of the lines that look like a header of another shape than the first; they are
    /// taken for text that somebody pasted.
    @discardableResult
    static func read(
        _ scanner: ByteScanner, above: (_ text: String, _ line: Int) throws -> Void = { _, _ in },
        _ each: (WhatsAppEntry) throws -> Void
    ) throws -> (count: Int, first: Int) {
        var current: WhatsAppEntry?
        var (number, strays) = (0, (count: 0, first: 0))
        while let bytes = try scanner.line() {
            number += 1
            let line = String(decoding: bytes, as: UTF8.self).withoutControls
            if let header = WhatsAppHeader(line) {
                if header.shape == current?.header.shape ?? header.shape {
                    try current.map(each)
                    current = WhatsAppEntry(header, line: number, isFirst: current == nil)
                    current?.isTooLarge = scanner.wasCut
                    continue
                }
                strays = (strays.count + 1, strays.count == 0 ? number : strays.first)
            }
            if current == nil, !line.visible.isEmpty { try above(line, number) }
            current?.append(line, isCut: scanner.wasCut)
        }
        try current.map(each)
        return strays
    }

    private mutating func append(_ line: String, isCut: Bool) {
        if isTooLarge { return }
        text += "\n" + line
        guard isCut || text.utf8.count > ByteScanner.limit else { return }
        text = String(decoding: text.utf8.prefix(ByteScanner.excerptBytes), as: UTF8.self)
        isTooLarge = true
    }
}
