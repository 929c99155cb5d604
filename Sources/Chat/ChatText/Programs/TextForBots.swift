/// A message of Magpie as a bot that was written for Slack expects it.
package enum TextForBots {
    /// Escapes `&`, `<` and `>`. Outside code, `[label](URL)` becomes `<URL|label>`, and `@name`
    /// becomes `<@ID>` if `ids` has the name in lower case. Takes linear time.
    package static func slack(_ text: String, ids: [String: String]) -> String {
        let text = MarkedText(text)
        let links = LabelledLinks(text)
        var (result, done, at) = ("", 0, 0)
        while at < text.count {
            if text.isCode(at) {
                at += 1
            } else if let (replacement, end) = mention(at: at, in: text, ids)
                ?? link(at: at, in: text, links)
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

    private static func link(at: Int, in text: MarkedText, _ links: LabelledLinks)
        -> (String, end: Int)?
    {
        guard let link = links.link(at: at) else { return nil }
        let address = escape(text.string(link.address)).replacing(signs: "|", with: "%7C")
        return ("<\(address)|\(escape(text.string(link.label)))>", link.address.upperBound + 1)
    }

    private static func escape(_ text: String) -> String {
        text.replacing(signs: "&", with: "&amp;").replacing(signs: "<", with: "&lt;")
            .replacing(signs: ">", with: "&gt;")
    }
}
