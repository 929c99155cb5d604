/// A message of Magpie as a bot that was written for Slack expects it.
package enum TextForBots {
    /// Escapes `&`, `<` and `>`. Outside code, `[label](URL)` becomes `<URL|label>`, and `@name`
    /// becomes `<@ID>` if `ids` has the name in lower case. Takes linear time.
    package static func slack(_ text: String, ids: [String: String]) -> String {
        let text = MarkedText(text)
        let closers = brackets(in: text)
        var (result, done, at) = ("", 0, 0)
        while at < text.count {
            if text.isCode(at) {
                at += 1
            } else if let (replacement, end) = mention(at: at, in: text, ids)
                ?? link(at: at, in: text, closers)
            {
                result += escape(text.string(done..<at)) + replacement
                (done, at) = (end, end)
            } else {
                at = text.endOfAddress(at: at) ?? at + 1
            }
        }
        return result + escape(text.string(done..<text.count))
    }

    private static func mention(at: Int, in text: MarkedText, _ ids: [String: String])
        -> (String, end: Int)?
    {
        guard let end = text.endOfName(at: at) else { return nil }
        for name in UserTag.readings(of: text.string((at + 1)..<end).lowercased()) {
            if let id = ids[name] { return ("<@\(id)>", at + 1 + name.utf8.count) }
        }
        return nil
    }

    private static func link(at: Int, in text: MarkedText, _ closers: [Int: Int])
        -> (String, end: Int)?
    {
        guard text[at] == "[", let close = closers[at], close > at + 1, text[close + 1] == "(",
            let end = text.endOfTarget(at: close + 2), text[end] == ")"
        else { return nil }
        let address = escape(text.string((close + 2)..<end)).replacing(signs: "|", with: "%7C")
        return ("<\(address)|\(escape(text.string((at + 1)..<close)))>", end + 1)
    }

    /// For each `[`, the `]` on its line that closes it.
    private static func brackets(in text: MarkedText) -> [Int: Int] {
        var (closers, open) = ([Int: Int](), [Int]())
        for at in 0..<text.count {
            switch text[at] {
            case "[": open.append(at)
            case "]": if let start = open.popLast() { closers[start] = at }
            case "\n": open = []
            default: break
            }
        }
        return closers
    }

    private static func escape(_ text: String) -> String {
        text.replacing(signs: "&", with: "&amp;").replacing(signs: "<", with: "&lt;")
            .replacing(signs: ">", with: "&gt;")
    }
}
