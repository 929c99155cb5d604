import Bytes
import Testing

@testable import ChatEngine

@Suite struct NameTermsTests {
    private func finds(_ query: String, _ name: String) -> Bool {
        let prefix = NameTerms.whole(query)
        return !prefix.isEmpty && NameTerms.all(name).contains { $0.starts(with: prefix) }
    }

    @Test(
        "Terms are these bytes in every release",
        arguments: [
            ("Anna-Lena  Müßig", ["anna lena mussig", "lena mussig", "mussig"]),
            ("O’Neil_2", ["oneil 2", "2"]), ("王小明", ["王 小 明", "小 明", "明"]),
            ("a\0b❤️", ["a b ❤", "b ❤", "❤"]), ("Σοφός", ["σοφοσ"]), (" .- ", []),
        ])
    func bytes(name: String, terms: [String]) {
        #expect(NameTerms.all(name) == terms.map { Array($0.utf8) })
    }

    @Test("No toolchain folds a character differently, or to the 0 that ends a term")
    func everyCharacter() {
        // All scripts with case or with a rule; the ranges between hold Han, Hangul and the like.
        let ranges: [ClosedRange<UInt32>] = [
            0...0x3400, 0x9FFF...0xAC00, 0xF900...0x11900, 0x16E00...0x16EFF, 0x1E900...0x1FB00,
        ]
        let terms = ranges.joined().compactMap(Unicode.Scalar.init).map {
            NameTerms.whole("a\($0)b")
        }
        #expect(!terms.joined().contains(0))
        #expect(Checksum.xxh3(Array(terms.joined()), seed: 0) == 13_935_880_643_631_054_068)
    }

    @Test(
        "Names are found as people type them",
        arguments: [
            (" ANNA  sch", "Anna Schmidt"), ("@anna", "anna.b"), ("ａｎｎＡ", "Anna"),
            ("jose", "José"), ("José", "Jose\u{301}"), ("strauss", "STRAUẞ"), ("luk", "Łukasz"),
            ("nguyen duc", "Nguyễn Đức"), ("isik", "Işık"), ("ipek", "İpek"), ("kjaer", "Kjær"),
            ("thord", "Þórður"), ("ɗan", "Ɗanjuma"), ("o´b", "O’Brien"), ("obrien", "O'Brien"),
            ("ΓΙΩΡΓΟΣ", "Γιώργος"), ("петр", "Пётр"), ("小明", "王小明"), ("민수", "김민수"),
            ("علي", "\u{200F}محمد علي"), ("bird", "🐦Birds"), ("anna\u{A0}s", "Anna S."),
        ])
    func typed(query: String, name: String) {
        #expect(finds(query, name))
    }

    @Test("Eight words begin a term, and a name above 48 bytes is still found whole")
    func bounds() {
        #expect(["8 9", "9"].map { finds($0, "1 2 3 4 5 6 7 8 9") } == [true, false])
        let long = "a" + String(repeating: "я", count: 500)
        #expect(NameTerms.all(long).map(\.count) == [48] && finds(long, long))
    }
}
