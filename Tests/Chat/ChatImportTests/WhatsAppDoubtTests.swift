import Bytes
import ChatImport
import Testing

/// Lines that could be WhatsApp's or a person's.
@Suite struct WhatsAppDoubtTests {
    private static let android = "23/05/2024, 10:00 - "
    private static let iOS = "[23/05/2024, 10:00:00] "

    private func chat(_ header: String, _ lines: String..., name: String = "_chat.txt") throws
        -> Imported
    {
        try Imported(lines.map { header + $0 + "\n" }.joined(), name: name)
    }

    @Test(
        "a year comes first or counts from an era where the spelling says so",
        arguments: [
            "24. 3. 14. 오후 3:05 - ", "24年3月14日 15:05 - ", "24/03/14 午後3:05 - ",
            "[3/14/R6, 15:05:00] ", "[14/03/R06, 15:05:00] ", "[R6/03/14 15:05:00] ",
            "[3/14/6 R, 3:05:00 PM] ", "令和6/3/14 15:05 - ", "[民國113/3/14 下午3:05:00] ",
            "[113/3/14 15:05:00] ",
        ])
    func years(header: String) throws {
        let chat = try chat(header, "Ann: hi")
        #expect(chat.times == ["2024-03-14T15:05:00Z"] && !chat.export.isDateOrderGuessed)
    }

    @Test(
        "a single day that may begin with its year is a guess",
        arguments: ["24-03-14 15:05 - ", "24. 03. 14. 15:05 - ", "24/3/14 下午3:05 - "])
    func doubtfulYears(header: String) throws {
        #expect(try chat(header, "Ann: hi").export.isDateOrderGuessed)
        #expect(try Imported(header + "A: x", order: .yearFirst).times == ["2024-03-14T15:05:00Z"])
    }

    @Test(
        "half a notice is no author",
        arguments: [
            "You joined a group via invite in the community: Club", "Ann added Dr: Who",
            "Ann hat dich zu einer Gruppe in der Community hinzugefügt: Club",
            "Ann te añadió a un grupo en la comunidad: Club",
            "Ann vous a ajouté·e à un groupe de la communauté\u{A0}: Club",
            "Ann changed the subject from \"a\" to \"b: c\"", "Ann将群组主题更改为“a: b”",
        ])
    func halves(notice: String) throws {
        let chat = try chat(Self.android, notice, "Ann: hi")
        #expect(chat.authors == ["Ann"] && chat.reasons == ["system line"])
    }

    @Test(
        "a name in doubt is an author",
        arguments: [
            "Ann from the climbing group", "Alpine Community Office", "Ann with the red hat",
            "Tom 6\"", "„Bo", "~", "~~",
        ])
    func names(name: String) throws {
        #expect(try chat(Self.android, "Ann: a", name + ": b").authors == ["Ann", name])
    }

    @Test("a chat of two stays direct, and a group of two a group")
    func kinds() throws {
        func kind(_ opening: String, _ name: String) throws -> String {
            let chat = try chat(Self.iOS, opening, "Ann: a", "Bo: b", name: name)
            #expect(chat.texts == ["a", "b"] && chat.people.count == 2)
            return chat.conversations.map { $0.isDirect ? "direct" : $0.title }.joined()
        }
        let (safe, made) = ("Ann: \u{200E}Chats are safe.", "Ann: \u{200E}Ann created this group")
        #expect(try kind(safe, "_chat.txt") == "direct")
        #expect(try kind(safe, "WhatsApp Chat - Ann 2.txt") == "direct")
        #expect(try kind("Ann: \u{200E}Ann is a contact.", "WhatsApp Chat - Ann.txt") == "direct")
        #expect(try kind(made, "_chat.txt") == "Ann, Bo")
        #expect(try kind(made, "Hikers.txt") == "Hikers")
        #expect(try kind("Cy: \u{200E}Cy loi ryhmän", "WhatsApp Chat - Hut.txt") == "Hut")
        #expect(try kind("Hut: \u{200E}Cy created group “Hut”", "_chat.txt") == "Hut")
    }

    @Test("a message of many lines above the limit is named, and costs only itself")
    func tooLarge() throws {
        let large = "\nBo:\n" + String(repeating: "x", count: (64 << 20) + 1) + "\nmore"
        let chat = try chat(Self.android, "Ann: a" + large, "Ann: b")
        #expect(chat.texts == ["b"] && chat.reasons == ["message above 64 MiB"])
    }

    @Test(
        "each line of a random chat is a message as written, or is listed",
        arguments: 0..<UInt64(24))
    func accounting(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func pick<Value>(_ values: [Value]) -> Value {
            values[Int(random.next() % UInt64(values.count))]
        }
        let (isIOS, mark) = (seed % 3 > 0, seed % 3 == 1 ? "\u{200E}" : "\u{200F}")
        let texts = [
            "7.30 (joint party)", "<social media>", "v2 <last modified Monday>", "a: \"b",
            "call me", "\u{200F}שלום", "the image omitted her", "Poll:\nwho?", "<ok: a.b>",
        ]
        var lines = [isIOS ? "Hut: \(mark)Chats are safe." : "Chats are safe."]
        var (expected, omitted) = ([String](), [1])
        for name in ["Zoë", "~", "Tom 6\""] {
            lines.append("\(name): hi")
            expected.append("\(name): hi")
        }
        for _ in 0..<40 {
            let name = pick(["Zoë", "~", "Tom 6\""])
            let additions =
                isIOS
                ? [
                    "Zoë: \(mark)Zoë left", "Hut: \(mark)News", "\(name): \(mark)Bild weggelassen",
                    "\(name): \(mark)Voice call, \(mark)2 min", "\(name): \(mark)הודעה זו נמחקה.",
                ]
                : [
                    "Zoë left", "Zoë added you to a group in the community: Alps",
                    "\(name): <Médias omis>", "\(name): a.pdf (fichier joint)",
                ]
            if random.next() % 3 == 0 {
                omitted.append(lines.joined(separator: "\n").count { $0 == "\n" } + 2)
                lines.append(pick(additions))
            } else {
                lines.append("\(name): \(pick(texts))")
                expected += lines.suffix(1)
            }
        }
        let chat = try Imported(
            lines.map { line in
                let time = "23/05/2024, 10:0\(random.next() % 10)"
                return (isIOS ? "[\(time):00] " : "\(time) - ") + line + "\n"
            }.joined())
        #expect(zip(chat.authors, chat.texts).map { "\($0 ?? ""): \($1)" } == expected)
        #expect(chat.omissions.map(\.place) == omitted.map { "export, line \($0)" })
        #expect(chat.people.count == 3 && chat.omissions.allSatisfy { !$0.text.isEmpty })
    }
}
