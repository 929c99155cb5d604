import Bytes
import Testing

@testable import MagpieServer

@Suite struct JSONDialectTests {
    @Test(
        "Only what begins with a bracket is JSON",
        arguments: [
            ("{}", true), (" // a\n/* b */\n[", true), ("", true), ("a: {}", false),
            ("# {\n{}", false), ("- //", false), ("/{", false),
        ])
    func detection(text: String, isJSON: Bool) {
        #expect((JSONDialect.asYAML(text) != nil) == isJSON)
    }

    @Test(
        "What looks like a comment and is none stays",
        arguments: [
            "{\"a\":\"//b\"}", "{\"a\":\"\\\"//b\"}", "{a: https://b/*}", "{a: '/* b'}", "[a//b]",
            "{# \" //\n\"a\":1}",
        ])
    func noComments(text: String) {
        #expect(JSONDialect.asYAML(text) == text)
    }

    @Test("A pair of escapes becomes one, and what follows keeps its column")
    func pairs() {
        let text = #"["\ud83d\udc26", "\uD83D", "\\ud83d\udc26", 1]"#
        #expect(
            JSONDialect.asYAML(text) == #"["\U0001f426"  , "\uD83D", "\\ud83d\udc26", 1]"#)
    }

    @Test(
        "Comments become spaces, and everything else keeps its place",
        arguments: [1, 2] as [UInt64])
    func places(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let tokens = [
            "{", "}", "[", "]", ",", "\"a\":", "\"//\"", "\"\\\"/*\"", "64", "-1e3", "true",
        ]
        let blanks = [
            (" ", " "), ("\n", "\n"), ("\r\n", "\r\n"), ("\t", " "), ("/**/", "    "),
            ("/* \"\n */", "    \n   "), ("// { é\n", "      \n"), ("//\r\n", "  \r\n"),
        ]
        for round in 0..<1_000 {
            var (text, expected) = ("{", "{")
            for _ in 0..<Int.random(in: 0..<20, using: &random) {
                let token = tokens[Int.random(in: tokens.indices, using: &random)]
                text += token
                expected += token
                // Words need something between them.
                for _ in 0...Int.random(in: 0..<3, using: &random) {
                    let blank = blanks[Int.random(in: blanks.indices, using: &random)]
                    text += blank.0
                    expected += blank.1
                }
            }
            #expect(JSONDialect.asYAML(text) == expected, "seed \(seed), round \(round)")
        }
    }
}
