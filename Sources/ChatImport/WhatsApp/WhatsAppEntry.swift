/// A header with the lines up to the next one: a message, or a notice of WhatsApp.
struct WhatsAppEntry {
    let header: WhatsAppHeader
    let line: Int
    /// Nil for a notice.
    private(set) var author: String?
    private(set) var text: String

    private static let quotes = Set("\"“”„«»".unicodeScalars)

    private init(_ header: WhatsAppHeader, line: Int) {
        (self.header, self.line, text) = (header, line, header.rest)
        let scalars = (header.rest + " ").unicodeScalars
        let colon = scalars.indices.prefix(120).first {
            scalars[$0] == ":" && scalars[scalars.index(after: $0)].properties.isWhitespace
        }
        // A colon inside quotes belongs to a notice: Anna changed the subject to "Plan: Friday".
        guard let colon, scalars[..<colon].count(where: Self.quotes.contains) % 2 == 0 else {
            return
        }
        author = Self.name(String(scalars[..<colon]))
        text = String(scalars[colon...].dropFirst(2).dropLast())
    }

    /// A tilde marks names that people gave themselves. Phone numbers have no-break signs.
    static func name(_ spelling: String) -> String? {
        let scalars = spelling.visible.unicodeScalars.drop { $0 == "~" }.map {
            $0.properties.isWhitespace ? " " : $0 == "\u{2011}" ? "-" : $0
        }
        return String(String.UnicodeScalarView(scalars)).trimmed.nonEmpty
    }

    /// Whether the entry quotes something, as only the notices of groups do.
    var hasQuotes: Bool { text.unicodeScalars.contains(where: Self.quotes.contains) }

    /// Calls back with each entry of a chat. Returns the numbers of the lines that look like a
    /// header of another shape than the first; they are taken for text that somebody pasted.
    @discardableResult
    static func read(_ scanner: ByteScanner, _ each: (WhatsAppEntry) throws -> Void) throws
        -> (count: Int, first: Int)
    {
        var current: WhatsAppEntry?
        var (number, strays) = (0, (count: 0, first: 0))
        while let bytes = try scanner.line() {
            number += 1
            let line = String(decoding: bytes, as: UTF8.self).withoutControls
            if let header = WhatsAppHeader(line) {
                if header.shape == current?.header.shape ?? header.shape {
                    try current.map(each)
                    current = WhatsAppEntry(header, line: number)
                    continue
                }
                strays = (strays.count + 1, strays.count == 0 ? number : strays.first)
            }
            if current?.text.utf8.count ?? 0 < ByteScanner.limit { current?.text += "\n" + line }
        }
        try current.map(each)
        return strays
    }
}
