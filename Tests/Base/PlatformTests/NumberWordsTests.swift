import Bytes
import Testing

@Suite("Numbers in words")
struct NumberWordsTests {
    @Test("A size is rounded to a tenth of its unit")
    func sizes() {
        let words = [999, 1_049, 1_050, 100_000, 1_234_560_000].map(\.sizeInWords)
        #expect(words == ["999 B", "1.0 kB", "1.1 kB", "0.1 MB", "1,234.6 MB"])
        #expect(UInt64.max.grouped == "18,446,744,073,709,551,615")
    }
}
