import Bytes
import Testing

@testable import SearchIndex

@Suite("Forms and spellings of words")
struct FormsTests {
    /// Texts in segments of some documents each.
    private struct Index {
        let texts: [String]
        private var snapshot = SearchSnapshot.empty

        init(_ texts: [String], segmentDocuments: Int = 1_000, hasVariants: Bool = true) throws {
            self.texts = texts
            var tokenizer = Tokenizer()
            for start in stride(from: 0, to: texts.count, by: segmentDocuments) {
                var builder = SegmentBuilder(memoryMax: .max)
                for seq in start..<min(texts.count, start + segmentDocuments) {
                    let document = SearchDocument(
                        key: DocumentKey(conversation: SearchID(high: 1, low: 1), seq: UInt64(seq)),
                        time: UInt64(seq), sender: SearchID(high: 2, low: 2), flags: [])
                    let text = texts[seq]
                    builder.putWords(of: document) { words in
                        var count: UInt32 = 0
                        tokenizer.tokenize(text.utf8Span.span) { term, position, _ in
                            words.add(word: term, at: position)
                        } variants: { term, _ in
                            if hasVariants { words.add(word: term, at: count) }
                            count += 1
                        }
                    }
                }
                snapshot = try snapshot.preview(builder, tokens: .current)
            }
        }

        func hits(_ query: String, _ languages: [String], _ order: SearchOrder = .newest) throws
            -> [SearchHit]
        {
            try snapshot.search(
                SearchRequest(FormsTests.compile(query, languages), order: order, limit: 1_000)
            ).hits
        }

        func found(_ query: String, _ languages: [String], _ order: SearchOrder = .newest) throws
            -> [String]
        {
            try hits(query, languages, order).map { texts[Int($0.document.key.seq)] }
        }
    }

    fileprivate static func compile(_ query: String, _ languages: [String]) -> SearchExpression {
        var compiler = QueryCompiler(
            senders: { _ in [] }, conversations: { _ in [] }, offset: 0, now: 0,
            languages: languages)
        return compiler.meaning(of: query).expression
    }

    @Test("Names are parted, but random keys and slips of the shift key are not")
    func names() {
        for (word, count) in [
            ("utf8String", 2), ("toJSON", 2), ("HTTPServerError", 3), ("iPhone", 2), ("THat", 0),
            ("dQw4w9WgXcQ", 0), ("aBcDeFg", 0), ("URLs", 0),
        ] {
            let parts = VariantFinder.camelParts(0..<word.utf8.count, in: word.utf8Span.span)
            #expect(parts.count == count, "\(word)")
        }
    }

    @Test("The short way for Latin letters makes the same variant terms")
    func latin() {
        var random = SplitMix64(seed: 74)
        var tokenizer = Tokenizer()
        let ascii = Array("aaeeouAEOUsS019-_., '".unicodeScalars)
        var madeCount = 0
        for _ in 0..<20_000 {
            var text = ""
            for _ in 0...random.next() % 6 {
                let other = Unicode.Scalar(UInt32(0xB0 + random.next() % 0x1B0))
                text.unicodeScalars.append(
                    (random.next() % 4 == 0 ? other : nil)
                        ?? ascii[Int(random.next() % UInt64(ascii.count))])
            }
            var term: [UInt8] = []
            guard LatinVariant.make(of: text.utf8Span.span, { term = Array($0) }) else { continue }
            madeCount += 1
            #expect(term == Spelling(text.utf8Span.span, &tokenizer)?.variant, "\(text)")
        }
        #expect(madeCount > 10_000)
    }

    @Test(
        "A query finds and marks another form or spelling, but not in quotes",
        arguments: [
            ("en", "invoice overdue", "The [invoices] are [overdue]"),
            ("en", "invoices ", "one [invoice]"), ("en", "invoi* late", "[late] [invoices]"),
            ("en", "deploy fix", "[deployed] the [fix]"), ("en", "die ", "[dying] plants"),
            ("en", "happy ", "[happiness]"), ("en", "hope ", "[hoping]"),
            ("de", "Rechnungen", "die [Rechnung]"), ("de", "Haus ", "zwei [Häuser]"),
            ("de", "Mueller", "Frau [Müller]"), ("en", "Müller", "Mr [Mueller]"),
            ("de", "Haeusern", "[Ha\u{308}user]"), ("da", "Aarhus", "i [Århus]"),
            ("fr", "aimer ", "elle est [aimée]"), ("fr", "cheval ", "les [chevaux]"),
            ("es", "canciones", "una [canción]"), ("ru", "Москва", "в [Москве]"),
            ("nb", "huset ", "et [hus]"), ("id", "ajar ", "[pelajaran]"),
            ("ro", "plătesc ", "el [plătește]"), ("ro", "lucrați ", "ea [lucrează]"),
            ("tr", "ışık ", "[IŞIKLAR] açık"), ("tr", "albüm ", "[ALBÜMDEKİ]"),
            ("en", "wifi", "[Wi-Fi] is down"), ("en", "wi-fi", "the [wifi]"),
            ("de", "wifi ", "[Wi-Fi]-Router"), ("en", "e-mails", "an [email]"),
            ("en", "1000000 ", "costs [1,000,000].50"), ("de", "1.000", "nur [1000]"),
            ("fr", "1 000", "[1000] euros"), ("en", "5551234", "call [555 1234] now"),
            ("en", "user ", "get[User]Name()"), ("en", "username ", "get[UserName]"),
            ("en", "server ", "HTTP[Server]"), ("en", "getUserName", "[get_user_name]"),
            ("ja", "らーめん", "今日は[ラーメン]だ"), ("ja", "リンゴ", "[りんご]です"),
            ("ja", "会議資料", "[会議の資料]です"), ("ja", "会議の資料", "[会議資料]です"),
        ])
    func finds(language: String, query: String, marked: String) throws {
        let text = marked.filter { !"[]".contains($0) }
        let index = try Index([text, "something else"])
        #expect(try index.found(query, [language]) == [text])
        #expect(try index.found("\"\(query.filter { $0 != "*" })\"", [language]).isEmpty)
        let (snippet, marks) = Highlighter(Self.compile(query, [language])).snippet(of: text)
        var units = Array(snippet.utf16)
        for mark in marks.reversed() {
            units.insert(0x5D, at: mark.upperBound)
            units.insert(0x5B, at: mark.lowerBound)
        }
        #expect(String(decoding: units, as: UTF16.self) == marked)
    }

    @Test(
        "What only looks alike is not found",
        arguments: [
            ("\"invoice\"", "invoices"), ("poet ", "pot"), ("15 ", "1.5"), ("blue ", "blu"),
            ("late -invoice", "late invoices"), ("invoices*", "invoice"), ("ls ", "URLs"),
        ])
    func leaves(query: String, text: String) throws {
        #expect(try Index([text]).found(query, ["en"]).isEmpty)
    }

    @Test("Messages with more of the typed forms rank first, however long they are")
    func ranks() throws {
        let long = "paid invoice" + String(repeating: " and so on", count: 50)
        let texts = [long, "paid paid paid invoices", "paying invoices", "paid invoices"]
        let index = try Index(texts + Array(repeating: "an invoice", count: 20))
        #expect(try index.found("invoice paid ", ["en"], .relevance) == [long, texts[1], texts[3]])
        #expect(
            try index.found("invoices ", ["en"], .relevance).prefix(3).allSatisfy {
                $0.contains("invoices")
            })
    }

    private static let words = """
        hope hoping hoped hopeful hop hopping happy happiness die dying died sky skies ability \
        abilities possible possibility Haus Häuser Haeuser Hauses Müller Mueller Muller Straße \
        Strassen aimer aimée aimés aimions cheval chevaux heureux heureuse publication publique \
        canción canciones cantar cantábamos Москва Москве ёлка елки Wi-Fi wifi e-mail emails \
        getUserName user names username l'été été 1,000 1000 queue queues
        """.split(separator: " ").map(String.init)

    private static func texts(_ random: inout SplitMix64) -> [String] {
        (0..<300).map { _ in
            (0...random.next() % 4).map { _ in words[Int(random.next() % UInt64(words.count))] }
                .joined(separator: "; ")
        }
    }

    /// Each plain spelling of a word, and the stem of each spelling in each language.
    private static func keys(_ word: Spelling, _ stemmers: [Stemmer], _ tokenizer: inout Tokenizer)
        -> Set<[UInt8]>
    {
        let plain = word.plain(&tokenizer)
        var keys = Set(plain)
        for (number, stemmer) in stemmers.enumerated() {
            for spelling in plain + [word.written] {
                if let stem = tokenizer.fold(stemmer.stem(spelling)) {
                    keys.insert([UInt8(number)] + stem)
                }
            }
        }
        return keys
    }

    @Test("The hits are those of a scan that stems every word", arguments: [1, 2, 3] as [UInt64])
    func equalsScan(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let index = try Index(Self.texts(&random), segmentDocuments: 70)
        let codes = Array(["en", "de", "fr", "es", "ru"].shuffled(using: &random).prefix(3))
        let stemmers = codes.compactMap(Language.named).map(Stemmer.init)
        var tokenizer = Tokenizer()
        var other = Tokenizer()
        let keys = index.texts.map { text in
            var (plain, variants): ([Spelling], [[UInt8]]) = ([], [])
            tokenizer.tokenize(
                text.utf8Span.span,
                words: { term, _, _ in plain.append(Spelling(term: Array(term))) },
                variants: { term, _ in variants.append(Array(term)) })
            return (plain + variants.compactMap { Spelling(variant: $0, &other) })
                .reduce(into: Set<[UInt8]>()) { $0.formUnion(Self.keys($1, stemmers, &other)) }
        }
        func has(_ word: String) throws -> [Bool] {
            let spelling = Spelling(word.utf8Span.span, &other)
            let wanted = Self.keys(try #require(spelling), stemmers, &other)
            return keys.map { !$0.isDisjoint(with: wanted) }
        }
        for word in Self.words {
            let second = Self.words[Int(random.next() % UInt64(Self.words.count))]
            let pairs = Array(zip(try has(word), try has(second)))
            let cases: [(String, (Bool, Bool) -> Bool)] = [
                ("\(word) ", { first, _ in first }), ("\(word) OR \(second) ", { $0 || $1 }),
                ("\(word) ; \(second) ", { $0 && $1 }), ("-\(second) \(word) ", { $0 && !$1 }),
            ]
            for (query, holds) in cases {
                let expected = pairs.indices.filter { holds(pairs[$0].0, pairs[$0].1) }
                for order in [SearchOrder.newest, .relevance] {
                    let found = try index.hits(query, codes, order).map { Int($0.document.key.seq) }
                    #expect(found.sorted() == expected, "seed \(seed): \(query) in \(codes)")
                }
            }
        }
    }

    @Test("Variant terms change no hit and no score of a search in quotes")
    func exactStays() throws {
        var random = SplitMix64(seed: 4)
        let texts = Self.texts(&random)
        let (new, old) = (try Index(texts), try Index(texts, hasVariants: false))
        for word in (Self.words + ["h", "wi", "1"]).map({ "\"\($0)\"" }) {
            #expect(try new.hits(word, [], .relevance) == old.hits(word, [], .relevance), "\(word)")
        }
    }
}
