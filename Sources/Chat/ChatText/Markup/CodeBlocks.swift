/// Finds the fenced and the indented code of CommonMark.
enum CodeBlocks {
    private struct Line {
        let range: Range<Int>
        /// The first place behind the white space and the signs of quotes.
        let content: Int
        let isIndented: Bool
        var isBlank: Bool { content == range.upperBound }

        init(at start: Int, in text: MarkedText) {
            range = start..<text.index(from: start) { $0 == "\n" }
            content = text.index(from: start) { $0 != " " && $0 != "\t" && $0 != ">" }
            isIndented = text[start] == "\t" || text.has("    ", at: start)
        }
    }

    /// In order. A fence that nothing closes reaches to the end.
    static func ranges(in text: MarkedText) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var (at, isInParagraph, isInList) = (0, false, false)
        while at < text.count {
            let line = Line(at: at, in: text)
            var end = line.range.upperBound
            if line.isBlank {
                isInParagraph = false
            } else if line.isIndented, !isInParagraph, !isInList {
                ranges.append(line.range)
            } else if let close = endOfFence(openedBy: line, in: text) {
                ranges.append(at..<close)
                (end, isInParagraph) = (close, false)
            } else {
                let continuesList = isInList && (isInParagraph || line.content > at)
                isInList = continuesList || isItem(at: line.content, in: text)
                isInParagraph = text[line.content] != "#"
            }
            at = end + 1
        }
        return ranges
    }

    private static func endOfFence(openedBy opener: Line, in text: MarkedText) -> Int? {
        let sign = text[opener.content]
        guard sign == "`" || sign == "~" else { return nil }
        func run(_ line: Line) -> Int { text.index(from: line.content) { $0 != sign } }
        let (width, lineEnd) = (run(opener) - opener.content, opener.range.upperBound)
        guard width >= 3,
            text.index(from: run(opener), to: lineEnd, where: { $0 == sign }) == lineEnd
        else { return nil }
        var end = lineEnd
        while end < text.count {
            let line = Line(at: end + 1, in: text)
            end = line.range.upperBound
            let isBare = text.index(from: run(line)) { $0 != " " && $0 != "\t" } == end
            if run(line) - line.content >= width, isBare { break }
        }
        return end
    }

    private static func isItem(at start: Int, in text: MarkedText) -> Bool {
        let end = text.index(from: start) { $0 < "0" || $0 > "9" }
        let signs = end == start ? "-*+" : ".)"
        return signs.unicodeScalars.contains(text[end]) && text[end + 1] == " "
    }
}
