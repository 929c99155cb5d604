import Bytes
import Foundation
import Testing

/// The text that exports, dumps and Slack's API are made of.
@Suite struct TextTests {
    @Test("A time is written as Foundation writes it")
    func times() {
        var random = SplitMix64(seed: 1)
        // Each day of five years, and the end of February in 2000, 2100 and 2400.
        let days = [0..<1_830, 11_010..<11_020, 47_535..<47_545, 157_108..<157_118].joined()
        let seconds =
            days.map { UInt64($0) * 86_400 } + [253_402_300_799]
            + (0..<2_000).map { _ in random.next() % 253_402_300_800 }
        for second in seconds {
            let expected = Date(timeIntervalSince1970: Double(second)).formatted(.iso8601)
            #expect(UTCTime(ms: second * 1_000 + 999).iso == expected)
        }
        #expect(UTCTime(ms: .max).description == "584556019-04-03 14:25:51 UTC")
    }

    @Test("JSON keeps its order, leaves out what is nil, and escapes what a terminal obeys")
    func json() {
        let inner: JSONObject = ["no": Int?.none, "é\"": "a\\\n\u{1B}\u{202E}😀"]
        let outer: JSONObject = ["b": [inner, [:]], "a": JSONList([1, true, ""])]
        #expect(outer.jsonText == #"{"b":[{"é\"":"a\\\n\u001b\u202e😀"},{}],"a":[1,true,""]}"#)
    }

    @Test(
        "A text that is too long is cut after a whole character",
        arguments: [(12, #""a\"👍🏽b""#), (11, #""a\"…""#), (5, #""a…""#), (0, #""…""#)])
    func cut(bytesMax: Int, expected: String) {
        #expect(JSONText.quoted("a\"👍🏽b", bytesMax: bytesMax) == expected)
    }
}
