import ChatModel
import Testing

@Suite struct EmojiTests {
    @Test(
        "one emoji is taken, however the keyboard wrote it",
        arguments: [
            ("👍", "👍"), ("👍\u{FE0F}", "👍"), ("❤", "❤\u{FE0F}"), ("❤\u{FE0F}", "❤\u{FE0F}"),
            ("👍🏽", "👍🏽"), ("👩‍👩‍👧‍👦", "👩‍👩‍👧‍👦"), ("🇺🇦", "🇺🇦"), ("🇸🇸", "🇸🇸"), ("1️⃣", "1️⃣"),
            ("©", "©\u{FE0F}"), ("❤\u{200D}🔥", "❤\u{FE0F}\u{200D}🔥"), ("☝🏽", "☝🏽"),
            ("🏴󠁧󠁢󠁥󠁮󠁧󠁿", "🏴󠁧󠁢󠁥󠁮󠁧󠁿"),
        ])
    func taken(text: String, emoji: String) {
        #expect(Reaction.emoji(text).map { Array($0.utf8) } == Array(emoji.utf8))
    }

    @Test(
        "anything else is refused",
        arguments: [
            "", " ", "a", "1", "1\u{FE0F}", "🏽", "👍\u{200D}", "a\u{FE0F}", "👍👍", "👍 ", "hello",
            "👍\u{0301}", "<b>",
            "\u{200D}",
        ])
    func refused(text: String) {
        #expect(Reaction.emoji(text) == nil)
    }
}
