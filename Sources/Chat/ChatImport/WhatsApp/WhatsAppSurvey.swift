/// What only the whole of a WhatsApp chat tells: the order of its dates, who is in it, and which
/// chat it is.
struct WhatsAppSurvey: Sendable {
    let path: String
    private(set) var order = DateOrder.dayFirst
    private(set) var isDateOrderGuessed = false
    private(set) var assumptions: [String] = []
    private(set) var conversation = Conversation(key: "", title: "")
    private(set) var cast = WhatsAppCast()

    /// What is seen on the way through the file.
    private struct Tally {
        /// Of messages, without repeats in a row. Notices are often out of order.
        var dates: [(numbers: [Int], line: Int)] = []
        var first: WhatsAppHeader?
        var firstMessage: WhatsAppHeader?
        var cast = WhatsAppCast()
        var earlier = WhatsAppKeys.EarlierReading()
        var words: Set<String> = []

        mutating func add(_ entry: WhatsAppEntry) {
            if words.count < 20 { words.insert(entry.header.word) }
            first = first ?? entry.header
            earlier.add(entry)
            guard cast.add(entry, WhatsAppContent(entry) { _ in false }) else { return }
            firstMessage = firstMessage ?? entry.header
            if dates.last?.numbers != entry.header.date {
                dates.append((entry.header.date, entry.line))
            }
        }
    }

    init(_ path: String, in files: ExportFiles, _ wish: DateOrder?) throws {
        self.path = path
        var tally = Tally()
        let strays = try WhatsAppEntry.read(files.scan(path)) { tally.add($0) }
        try chooseOrder(tally, wish)
        describe(tally, exportName: files.name)
        if strays.count > 0 {
            assumptions.append(
                "Lines that begin with a date in another spelling than the first are read as "
                    + "pasted text, not as messages: \(strays.count), from line \(strays.first) on."
            )
        }
        let unknown = tally.words.filter { !$0.isEmpty && !WhatsAppWords.isTimeOfDay($0) }.sorted()
        if !unknown.isEmpty, tally.words.count > 1 {
            assumptions.append(
                "These words beside the times are unknown, so their hours are read as hours of 24: "
                    + unknown.joined(separator: ", ")
                    + ". Set the phone to 24-hour time and export again.")
        }
    }

    private mutating func chooseOrder(_ tally: Tally, _ wish: DateOrder?) throws {
        func spell(_ date: (numbers: [Int], line: Int)) -> String {
            "The date \(date.numbers.map(String.init).joined(separator: "/")) in line \(date.line)"
        }
        guard let header = tally.firstMessage ?? tally.first else { return }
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
            (order, isDateOrderGuessed) = DateOrder.infer(
                from: tally.dates.map(\.numbers), like: header)
            guard isDateOrderGuessed else { return }
            let example = tally.dates.first { $0.numbers[0] != $0.numbers[1] } ?? tally.dates[0]
            assumptions.append(
                "\(spell(example)) and all others can be read in more than one order. They are "
                    + "read \(order.rawValue); set the date order if that is wrong.")
        }
    }

    private mutating func describe(_ tally: Tally, exportName: String) {
        let names = [path.fileStem, path.folder.fileName, exportName.fileStem, exportName]
        let named = names.lazy.compactMap { name in
            WhatsAppWords.fileName.first(in: name.visible)?.dropFirst().compactMap(\.self).first
        }.first.flatMap(WhatsAppEntry.name)
        let archive = exportName.fileStem == "_chat" ? nil : exportName.fileStem
        cast = tally.cast
        cast.settle(named: named, archive: archive)
        conversation = cast.conversation
        conversation.earlier = tally.earlier.result(named: named)
    }
}
