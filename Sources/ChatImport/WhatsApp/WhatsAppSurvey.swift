import Bytes

/// What only the whole of a WhatsApp chat tells: the order of its dates, who is in it, and which
/// chat it is. The export has no identifiers at all.
struct WhatsAppSurvey: Sendable {
    let path: String
    private(set) var order = DateOrder.dayFirst
    private(set) var isDateOrderGuessed = false
    private(set) var assumptions: [String] = []
    private(set) var conversation = Conversation(key: "", title: "")
    /// Names by identifier.
    private(set) var authors: [String: String] = [:]

    /// What is seen on the way through the file.
    private struct Tally {
        /// Of messages, without repeats in a row. Notices are often out of order.
        var dates: [(numbers: [Int], line: Int)] = []
        var first: WhatsAppEntry?
        var firstMessage: WhatsAppHeader?
        var authors: [String: String] = [:]
        var firstAuthors: [String] = []
        var words: Set<String> = []
        var hasGroupNotice = false
        var brokenLine: Int?

        mutating func add(_ entry: WhatsAppEntry) {
            first = first ?? entry
            if brokenLine == nil, entry.header.rest.unicodeScalars.contains("\u{FFFD}") {
                brokenLine = entry.line
            }
            if words.count < 20 { words.insert(entry.header.word) }
            guard let author = entry.author,
                WhatsAppContent(entry, exists: { _ in false }).omission != .systemLine
            else {
                hasGroupNotice = hasGroupNotice || entry.hasQuotes
                return
            }
            firstMessage = firstMessage ?? entry.header
            if dates.last?.numbers != entry.header.date {
                dates.append((entry.header.date, entry.line))
            }
            let id = WhatsAppSurvey.id(of: author)
            if authors.updateValue(author, forKey: id) == nil, firstAuthors.count < 2 {
                firstAuthors.append(id)
            }
        }
    }

    init(_ path: String, in files: ExportFiles, _ wish: DateOrder?) throws {
        self.path = path
        var tally = Tally()
        let strays = try WhatsAppEntry.read(files.scan(path)) { tally.add($0) }
        authors = tally.authors
        try chooseOrder(tally, wish)
        describe(
            tally, names: [path.fileStem, path.folder.fileName, files.name.fileStem, files.name])
        if strays.count > 0 {
            assumptions.append(
                "Lines that begin with a date in another spelling than the first are read as "
                    + "pasted text, not as messages: \(strays.count), from line \(strays.first) on."
            )
        }
        if let line = tally.brokenLine {
            assumptions.append(
                "Line \(line) has characters that are not UTF-8; they are lost. If an editor "
                    + "saved the file, import the one that WhatsApp wrote.")
        }
        let unknown = tally.words.filter { !$0.isEmpty && !WhatsAppWords.isTimeOfDay($0) }.sorted()
        if !unknown.isEmpty, tally.words.count > 1 {
            assumptions.append(
                "These words beside the times are unknown, so their hours are read as hours of 24: "
                    + unknown.joined(separator: ", ")
                    + ". Set the phone to 24-hour time and export again.")
        }
    }

    /// A phone number without its spacing, or else the name.
    static func id(of name: String) -> String {
        let bare = name.utf8.filter { !" -()".utf8.contains($0) }
        let isNumber =
            bare.first == UInt8(ascii: "+") && bare.dropFirst().allSatisfy { $0 &- 0x30 < 10 }
        return isNumber ? String(decoding: bare, as: UTF8.self) : name
    }

    /// The minute of a header, whatever the order and length of the date's numbers.
    static func stamp(_ header: WhatsAppHeader) -> String {
        (header.date.map { $0 % 100 }.sorted() + [header.second / 60]).map(String.init)
            .joined(separator: ".")
    }

    private mutating func chooseOrder(_ tally: Tally, _ wish: DateOrder?) throws {
        func spell(_ date: (numbers: [Int], line: Int)) -> String {
            "The date \(date.numbers.map(String.init).joined(separator: "/")) in line \(date.line)"
        }
        guard let header = tally.firstMessage else { return }
        if header.date[0] > 999 {
            order = .yearFirst
        } else if let wish {
            order = wish
            // One impossible date may be damage; if another order has none, the wish is wrong.
            let dates = tally.dates.map(\.numbers)
            if let bad = tally.dates.first(where: { wish.day(of: $0.numbers) == nil }),
                let better = DateOrder.allCases.first(where: { order in
                    dates.allSatisfy { order.day(of: $0) != nil }
                })
            {
                throw ImportError(
                    "\(spell(bad)) of \(path) cannot be read \(wish.rawValue). Leave the date "
                        + "order out, or use \(better.rawValue).")
            }
        } else {
            let isAmerican = header.shape.separator == "/" && ["am", "pm"].contains(header.word)
            (order, isDateOrderGuessed) = DateOrder.infer(
                from: tally.dates.map(\.numbers), usual: isAmerican ? .monthFirst : .dayFirst)
            guard isDateOrderGuessed else { return }
            let example = tally.dates.first { $0.numbers[0] != $0.numbers[1] } ?? tally.dates[0]
            assumptions.append(
                "\(spell(example)) and all others can be read in more than one order. They are "
                    + "read \(order.rawValue); set the date order if that is wrong.")
        }
    }

    /// The key comes from the chat's beginning. Titles would not do: they change, files get
    /// renamed, and two chats called "Family" must not become one.
    private mutating func describe(_ tally: Tally, names: [String]) {
        let named = names.lazy.compactMap { name in
            WhatsAppWords.fileName.first(in: name.visible)?.dropFirst().compactMap(\.self).first
        }.first
        // On iOS the first notice stands under the name of the group or the partner.
        let opener = tally.first.flatMap {
            WhatsAppContent($0) { _ in false }.omission == .systemLine ? $0.author : nil
        }
        let title = opener ?? named.flatMap(WhatsAppEntry.name)
        // A group is no member of itself, though iOS writes some notices under its name.
        if let opener, authors.count > 2 { authors[Self.id(of: opener)] = nil }
        let isPartner = title.map { authors[Self.id(of: $0)] != nil } ?? true
        conversation.title = title ?? ""
        conversation.isDirect = isPartner && !tally.hasGroupNotice
        let marks = [tally.firstMessage.map(Self.stamp) ?? ""] + tally.firstAuthors
        let identity = (marks + [conversation.title]).prefix(3).joined(separator: "\n")
        conversation.key = Hex.encode(word: Checksum.xxh3(Array(identity.utf8)))
    }
}
