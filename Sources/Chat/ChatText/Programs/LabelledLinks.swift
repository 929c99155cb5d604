/// Finds `[label](URL)` in a text of Magpie, in linear time. A label's brackets are balanced.
package struct LabelledLinks {
    private let text: MarkedText
    private let closers: [Int: Int]

    init(_ text: MarkedText) { (self.text, closers) = (text, Self.brackets(in: text)) }

    /// A program's text with the labels of its links alone, for a notification.
    package static func labelsOnly(_ written: String) -> String {
        let text = MarkedText(written)
        let links = LabelledLinks(text)
        var (result, done, at) = ("", 0, 0)
        while at < text.count {
            guard !text.isCode(at), let link = links.link(at: at) else {
                at += 1
                continue
            }
            result += text.string(done..<at) + text.string(link.label)
            (done, at) = (link.address.upperBound + 1, link.address.upperBound + 1)
        }
        return result + text.string(done..<text.count)
    }

    /// The link that begins at a byte.
    func link(at: Int) -> (label: Range<Int>, address: Range<Int>)? {
        guard text[at] == "[", let close = closers[at], close > at + 1, text[close + 1] == "(",
            let end = text.endOfTarget(at: close + 2), text[end] == ")"
        else { return nil }
        return ((at + 1)..<close, (close + 2)..<end)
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
}
