import ChatModel
import Session
import Simulation
import Testing

@testable import ChatNode

/// What people type against what people wrote, through a whole node.
@Suite("Typed and pasted searches")
struct SearchTypedTests {
    /// Ann and Bob write to each other. It is 2023-11-14, 22:13 UTC, a Tuesday.
    private struct World {
        let node: SimulatedNode
        let ann: Identity
        let bob: Identity
        private var cid: UInt64 = 0

        init(seed: UInt64) throws {
            (node, ann, bob) = try SimulatedNode.withAnnAndBob(seed: seed)
        }

        /// What Ann says, and files of a type with it.
        @discardableResult
        mutating func say(
            _ text: String, files: [String] = [], type: String = "application/pdf"
        ) throws -> Sent {
            cid += 1
            var content = MessageContent(text: text)
            for name in files {
                let blob = try node.upload([1], type: type, by: ann)
                content.media.append(MediaReference(blob: blob.blob, name: name))
            }
            let answer = node.change(.send(content, to: .user(bob.user), cid: cid), by: ann)
            return try #require(answer?.sent, "\(text.prefix(40))")
        }

        func search(
            _ text: String, _ change: (inout SearchQuery) -> Void = { _ in }
        ) throws -> SearchView {
            var query = SearchQuery(text: text)
            change(&query)
            let view = try node.search(query, for: bob)
            #expect(!view.isPartial && !view.isIndexing, "\(text.prefix(40))")
            return view
        }

        func found(_ text: String) throws -> [String] { try search(text).texts }
    }

    @Test("A letter is found by what people type who lack it, and the other way round")
    func letters() throws {
        var world = try World(seed: 31)
        for (written, typed) in [
            ("đường phố", "duong"), ("w Łodzi, Łódź", "lodz"), ("smørrebrød", "smorrebrod"),
            ("İSTANBUL’da", "istanbul"), ("Iğdır ılık", "igdir ilik"), ("Əliyev", "eliyev"),
            ("Қазақстан", "казакстан"), ("كتاب", "کتاب"), ("Straße", "strasse"),
            ("Þórður", "thordur"), ("ħobż", "hobz"), ("سال ۱۴۰۵", "1405"),
        ] {
            try world.say(written)
            #expect(try world.found(typed) == [written], "\(typed)")
            #expect(try world.found(written) == [written], "\(written)")
        }
        for (written, typed) in [("đồng", "dong"), ("Øl", "ol"), ("ıssız", "issiz"), ("یک", "يك")] {
            try world.say(typed)
            #expect(try world.found(written) == [typed], "\(written)")
        }
        world.node.stop()
    }

    private static let pasted = [
        "docker run --rm -it ubuntu", "git log -p \"HEAD~1\"", "from: Anna to: Bob",
        "before:2026-12-01 we met", "A OR B", "she said \"yes", "from:ann -- has:link",
        "rm -rf\n\n  ./build", "на:складе -5 °C", "温度 -5 度 before:2020", "in:progress on:hold",
        "-12", "x -xy",
    ]

    @Test("A text copied from a message finds that message, whatever stands in it")
    func copies() throws {
        var world = try World(seed: 32)
        for text in Self.pasted { try world.say(text) }
        for text in Self.pasted {
            for typed in [text, text.uppercased(), " \(text)  ", String(text.dropLast())] {
                #expect(try world.found(typed).contains(text), "\(typed)")
                let best = try world.search(typed) { $0.sort = .relevance }
                #expect(best.texts.contains(text), "\(typed)")
            }
        }
        world.node.stop()
    }

    @Test("Operators do what they say for those who mean them")
    func operators() throws {
        var world = try World(seed: 33)
        for text in ["cats dogs", "cats", "cats-dogs", "exact words", "words exact", "plan"] {
            try world.say(text)
        }
        #expect(try world.found("cats -dogs") == ["cats"])
        try world.say("why cats  -DOGS?")
        #expect(try world.found("cats -dogs") == ["why cats  -DOGS?", "cats"])
        #expect(try world.found("\"exact words\"") == ["exact words"])
        #expect(try world.found("plan OR exact") == ["plan", "words exact", "exact words"])
        #expect(try world.found("from:ann plan") == ["plan"])
        #expect(try world.found("from:\(world.ann.user) plan") == ["plan"])
        #expect(try world.found("from:bob plan") == [])
        #expect(try world.found("plan from: ann") == ["plan"])
        #expect(try world.found("plan on: today") == ["plan"])
        #expect(try world.search("plan on: tomorow").notUnderstood == [])
        world.node.stop()
    }

    @Test("Pages of copies and of what looks like them have no repeats and no gaps")
    func pages() throws {
        var world = try World(seed: 34)
        var expected: [String] = []
        for number in 0..<240 {
            let text = ["cats dogs", "cats", "cats -dogs", "birds"][number % 4] + " \(number)"
            try world.say(text)
            if [1, 2].contains(number % 4) { expected.append(text) }
        }
        for limit in [1, 7, 100] {
            var found: [String] = []
            var cursor: String?
            repeat {
                let view = try world.search("cats -dogs") {
                    ($0.limit, $0.cursor) = (limit, cursor)
                }
                #expect(view.hits.count <= limit && view.atLeast <= expected.count - found.count)
                found += view.texts
                cursor = view.cursor
            } while cursor != nil && found.count < 1_000
            #expect(found == expected.reversed(), "\(limit) a page")
        }
        world.node.stop()
    }

    @Test("All words of the longest message are found, and so is its whole text")
    func longTexts() throws {
        var world = try World(seed: 35)
        let texts = [
            String((0..<5_300).compactMap { Unicode.Scalar(0x4E00 + $0 * 3).map(Character.init) }),
            (0..<2_700).map { "w\($0)" }.joined(separator: " "),
            (0..<1_500).map { "-ж\($0) \"" }.joined(separator: "\n") + " end",
            String(repeating: "a ", count: 8_190) + "end",
        ]
        for text in texts {
            let sent = try world.say(text)
            #expect(text.utf8.count <= 16_384)
            let end = text.split(separator: " ").last.map { String($0.suffix(5)) } ?? ""
            for typed in [end, text, String(text.prefix(500))] {
                let hits = try world.search(typed).hits
                #expect(hits.contains { $0.entry.seq == sent.seq }, "\(typed.prefix(20))")
            }
        }
        #expect(try world.found(texts[1] + "x").isEmpty)
        world.node.stop()
    }

    @Test("Days are the asker's, and what is no day is told and searched for as words")
    func days() throws {
        var world = try World(seed: 36)
        try world.say("plan")
        for text in [
            "on:today", "during:2023-11", "on:14.11.2023", "on:11/14/2023", "after:2022",
            "before:tomorrow", "on:\"14 november\"", "ON:Dienstag", "on:hoy", "on:２０２３",
        ] {
            let view = try world.search("plan \(text)")
            #expect(view.hits.count == 1 && view.notUnderstood.isEmpty, "\(text)")
        }
        // East of Greenwich it is the day after.
        let late = try world.search("on:15.11.2023") { $0.utcOffsetMinutes = 120 }
        #expect(late.hits.count == 1)
        #expect(try world.found("plan on:yesterday") == [])
        for text in [
            "on:tomorow", "before:03/04/2026", "has:blurb", "from:nobody-here", "in:\"No Place\"",
            "after:2023-02-29",
        ] {
            let view = try world.search("plan \(text)")
            #expect(view.hits.isEmpty && view.notUnderstood == [text], "\(text)")
            try world.say("plan: \(text)!")
            #expect(try world.found("plan \(text)") == ["plan: \(text)!"], "\(text)")
        }
        world.node.stop()
    }

    @Test("A file is found by its name and its kind, and its name shown where the text has no word")
    func files() throws {
        var world = try World(seed: 37)
        try world.say("here you are", files: ["Invoice 2026-12.pdf"])
        try world.say("", files: ["IMG_holiday-Łódź.JPG"], type: "image/jpeg")
        try world.say("the song", files: ["请求书.mp3", "notes_v2.final.txt"], type: "audio/mpeg")
        let names = try ["invoice", "2026-12", "\"invoice 2026\"", "here invoice", "lodz", "书"]
            .map { try world.search($0).hits.map(\.snippet) }
        #expect(
            names == [
                ["Invoice 2026-12.pdf"], ["Invoice 2026-12.pdf"], ["Invoice 2026-12.pdf"],
                ["here you are"], ["IMG_holiday-Łódź.JPG"], ["请求书.mp3"],
            ])
        let hit = try #require(try world.search("INVOICE").hits.first)
        #expect(hit.highlights == [TextSpan(start: 0, length: 7)])
        for text in ["\"are invoice\"", "\"song 请\"", "\"mp3 notes\"", "书mp3notes", "song.请求"] {
            #expect(try world.found(text) == [], "\(text)")
        }
        for (text, count) in [
            ("has:photo", 1), ("has:Pictures", 1), ("has:file", 2), ("has:audio", 1),
            ("has:document", 1), ("has:video", 0),
        ] {
            #expect(try world.search(text).hits.count == count, "\(text)")
        }
        world.node.stop()
    }
}
