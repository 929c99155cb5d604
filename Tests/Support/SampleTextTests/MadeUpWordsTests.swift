import Bytes
import SampleText
import Testing

@Suite struct MadeUpWordsTests {
    @Test("A text has the bytes that are asked for, and no space that a server could trim")
    func length() {
        var generator = SplitMix64(seed: 1)
        for bytes in 1...400 {
            let text = MadeUpWords.text(bytes: bytes, using: &generator)
            #expect(text.utf8.count == bytes)
            #expect(text.split(separator: " ").joined(separator: " ") == text)
        }
    }

    @Test("A few words are frequent, and most are rare")
    func vocabulary() {
        var generator = SplitMix64(seed: 2)
        let words = MadeUpWords.text(bytes: 100_000, using: &generator).split(separator: " ")
        let counts = Dictionary(grouping: words) { $0 }.values.map(\.count)
        #expect(counts.count > words.count / 5)
        #expect(counts.count { $0 == 1 } > counts.count / 2)
        #expect(counts.contains { $0 > words.count / 20 })
    }
}
