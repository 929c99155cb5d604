import Bytes
import ChatImport
import Foundation
import Testing

@Suite struct WhatsAppTests {
    @Test(
        "the same moment is read in every phone's spelling",
        arguments: [
            "23.05.24, 21:07 - ", "5/23/24, 9:07\u{202F}PM - ", "23/05/2024, 9:07 pm - ",
            "23/5/2024, 9:07 p.\u{A0}m. - ", "2024-05-23, 9:07 p.m. - ", "23-05-2024 21:07 - ",
            "23/05/24 21.07 - ", "23.5.2024 klo 21.07 - ", "23/05/2024 à 21:07 – ",
            "23.05.24, 9:07 abends - ", "23/05/24 9:07 da noite - ", "23.05.24 г., 21:07 ч. - ",
            "2024. 05. 23. 21:07 - ", "2024. 5. 23. 오후 9:07 - ", "2024/5/23 晚上9:07 - ",
            "2024年5月23日 21:07 - ", "23.05.2024 ÖS 9:07 - ", "21:07, 23/05/2024 - ",
            "2024-05-23 21 h 07 - ", "23/5/67 21:07 - ", "23/5/2567 BE 21:07 - ",
            "\u{200F}٢٣\u{200F}/٥\u{200F}/٢٠٢٤، ٩:٠٧ م - ", "۱۴۰۳/۳/۳،\u{200F} ۲۱:۰۷ - ",
            "२३/५/२४, ९:०७ pm - ", "[23.05.24, 21:07:00] ", "\u{200E}[5/23/24, 9:07:00\u{202F}PM] ",
            "[2024/5/23 下午9:07:00] ", "[21:07:00, 23/5/24] ", "23/05/24 21:07:00: ",
        ])
    func spellings(header: String) throws {
        let chat = try Imported(header + "Zoë: at 10:30 - ok: yes\n")
        #expect(chat.times == ["2024-05-23T21:07:00Z"])
        #expect(chat.authors == ["Zoë"] && chat.texts == ["at 10:30 - ok: yes"])
    }

    @Test("twelve o'clock is midnight in the morning and noon in the afternoon")
    func twelve() throws {
        let chat = try Imported("5/23/24, 12:05 AM - A: x\n5/23/24, 12:05 PM - A: y")
        #expect(chat.times == ["2024-05-23T00:05:00Z", "2024-05-23T12:05:00Z"])
        let unknown = try Imported("23/5/24, 1:05 xx - A: x\n23/5/24, 1:05 yy - A: y")
        #expect(unknown.export.assumptions.first?.contains("xx, yy") == true)
    }

    @Test("the order of day and month follows from the whole file, or is declared a guess")
    func dateOrder() throws {
        func chat(_ dates: String..., order: DateOrder? = nil) throws -> Imported {
            try Imported(dates.map { "\($0), 10:00 - A: x\n" }.joined(), order: order)
        }
        for (known, first) in [
            (try chat("3/4/24", "3/14/24"), "2024-03-04"),
            (try chat("3/4/24", "14/4/24"), "2024-04-03"),
            (try chat("3/4/24", "3/9/24", "4/1/24"), "2024-03-04"),  // time does not run backwards
            (try chat("3/4/24", order: .monthFirst), "2024-03-04"),
            (try chat("24/3/30", "24/4/1", "25/1/2"), "2024-03-30"),
        ] {
            #expect(known.times.first == first + "T10:00:00Z" && known.export.assumptions.isEmpty)
        }
        let guess = try chat("3/4/24", "3/5/24").export
        #expect(guess.isDateOrderGuessed && guess.assumptions[0].contains("3/4/24 in line 1"))
        #expect(complaint { try chat("3/14/24", order: .dayFirst) }.contains("use month-first"))
    }

    @Test("a file that an editor saved in Latin-1 is refused")
    func latin1() {
        let error = #expect(throws: ImportError.self) {
            try Imported(bytes: Array("23.05.24, 21:07 - A: K".utf8) + [0xE4, 0x73, 0x65])
        }
        #expect(error?.description.contains("is not UTF-8") == true)
    }

    @Test("messages keep their order through the hour that clocks show twice")
    func daylightSaving() throws {
        let lines = ["02:50", "02:10", "03:00"].map { "27.10.24, \($0) - A: \($0)\n" }
        let chat = try Imported(lines.joined(), zone: "Europe/Berlin")
        #expect(chat.times.map { $0.suffix(9) } == ["00:50:00Z", "01:10:00Z", "02:00:00Z"])
    }

    @Test("Android's additions are told from what people wrote")
    func android() throws {
        let bodies = [
            "Ana cambió el asunto a \"Plan: viernes\"", "Ana: <Multimedia omitido>",
            "Ana: Se eliminó este mensaje.", "Ana: ENCUESTA:\n¿Cuándo?", "Ana: Llamada perdida",
            "Ana: mañana <Se editó este mensaje.>", "Ana: <b>", "Ana: example.org (my site)",
            "Luis: \u{200E}Guía.pdf (archivo adjunto)\nGuía.pdf",
            "Luis: IMG-20240523-WA0001.jpg (archivo adjunto)\nla playa",
            "Luis: cita:\n[23/5/24, 9:00] Eva: hola\n\nfin",
        ]
        let text = bodies.map { "23/5/24, 10:00 - \($0)\n" }.joined()
        let name = "Chat de WhatsApp con Viaje"
        let chat = try Imported(zip: [name + ".txt": text, "Gui\u{301}a.pdf": "%PDF"])
        #expect(
            chat.texts == [
                "mañana", "<b>", "example.org (my site)", "", "la playa",
                "cita:\n[23/5/24, 9:00] Eva: hola\n\nfin",
            ])
        let missing = "file was not in the export"
        #expect(
            chat.reasons == ["system line", missing, "deleted message", "poll", "call", missing])
        #expect(chat.messages.map { $0.editedAtMs != nil }.prefix(2) == [true, false])
        #expect(try chat.messages.flatMap(\.files).map(chat.contents) == ["%PDF"])
        #expect(chat.conversations.map(\.title) == ["Viaje"] && !chat.conversations[0].isDirect)
    }

    @Test("iOS's additions are known by their mark, in any language")
    func iOS() throws {
        let bodies = [
            "Mökki: \u{200E}Chats and calls are safe.", "~\u{202F}Aino: hei @\u{2068}Eero\u{2069}",
            "Eero: Kartta.pdf • \u{200E}2 sivua \u{200E}<liite: 00000003-Kartta.pdf>",
            "Eero: Lecker \u{200E}Bild weggelassen", "Mökki: \u{200E}Voice call, \u{200E}2 min",
            "Eero: \u{200E}Sijainti: https://maps.google.com/?q=60,25",
        ]
        let text = bodies.map { "[23.5.2024, 10.00.00] \($0)\r\n" }.joined()
        let chat = try Imported(zip: ["_chat.txt": text, "00000003-Kartta.pdf": "%PDF"])
        #expect(
            chat.texts == ["hei @Eero", "", "Lecker", "Sijainti: https://maps.google.com/?q=60,25"])
        #expect(chat.messages[0].mentions == ["whatsapp:Eero"] && chat.authors[0] == "Aino")
        #expect(chat.messages[1].files.map(\.name) == ["Kartta.pdf"])
        #expect(chat.reasons == ["system line", "file was not in the export", "call"])
        #expect(chat.conversations[0].title == "Mökki" && chat.conversations[0].members.count == 2)
    }

    @Test("keys survive edits, deletions, another language and another file name")
    func keys() throws {
        let first = try Imported(
            "3/4/24, 1:00 PM - A: x\n3/4/24, 1:00 PM - B: y\n3/4/24, 1:00 PM - B: y")
        let later = try Imported(
            """
            04.03.2024, 13:00 - A: z <Diese Nachricht wurde bearbeitet.>
            04.03.2024, 13:00 - B: Diese Nachricht wurde gelöscht.
            04.03.2024, 13:00 - B: y
            14.03.2024, 13:00 - C: new
            """, name: "WhatsApp-Chat mit B (1).txt")
        #expect(first.conversations[0].key == later.conversations[0].key)
        #expect(later.messages.prefix(2).map(\.key) == [0, 2].map { first.messages[$0].key })
        let other = try Imported("3/4/24, 1:00 PM - A: x\n3/4/24, 1:00 PM - C: y")
        #expect(other.conversations[0].key != first.conversations[0].key)
        #expect(first.conversations[0].isDirect && !later.conversations[0].isDirect)
    }

    @Test("a random chat comes back as written, in any encoding", arguments: 0..<UInt64(12))
    func roundTrip(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let formatter = DateFormatter()
        (formatter.locale, formatter.timeZone) = (Locale(identifier: "en_US_POSIX"), .gmt)
        formatter.dateFormat =
            [
                "dd.MM.yy, HH:mm - ", "M/d/yy, h:mm a - ", "'['d/M/yyyy, HH:mm:ss'] '",
            ][Int(seed % 3)]
        let words = ["a", "שלום", "🐦", "12:30", "x: y", "-", "1/2/24", "z\nz", "z\n\n3.", "<3"]
        var (second, text, expected) = (UInt64(1_700_000_040), "", [(UInt64, String, String)]())
        for _ in 0..<60 {
            second += 60 * (random.next() % 3 == 0 ? 0 : random.next() % 5000)
            let author = ["Zoë", "李雷", "Bob \"B\" Ng"][Int(random.next() % 3)]
            let body = (0...random.next() % 4).map { _ in words[Int(random.next() % 10)] }
                .joined(separator: " ")
            text += formatter.string(from: Date(timeIntervalSince1970: Double(second)))
            text += "\(author): \(body)\n"
            expected.append((second * 1000, "whatsapp:" + author, body))
        }
        let windows = "\u{FEFF}" + text.replacing("\n", with: "\r\n")
        let chat = try Imported(bytes: Array((seed % 2 == 0 ? text : windows).utf8))
        #expect(chat.messages.elementsEqual(expected) { ($0.atMs, $0.author, $0.text) == $1 })
    }
}
