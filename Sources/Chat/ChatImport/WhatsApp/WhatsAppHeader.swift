import ChatText

/// The date and time with which a message begins, in the spelling of the phone's language:
///
///     13.06.18, 21:25 - Anna: …             Android
///     [6/13/18, 9:25:15 PM] Anna: …         iOS
///     2018. 6. 13. 오후 9:25 - Anna: …
///     21:25, 13/06/2018 - Anna: …
///     [6/13/H30, 21:25:15] Anna: …          the Japanese calendar
struct WhatsAppHeader {
    /// What all headers of one export have in common, and a date in somebody's text seldom has.
    struct Shape: Equatable {
        var isBracketed = false
        var isTimeFirst = false
        var hasSeconds = false
        var hasLongYear = false
        var hasEra = false
        var hasComma = false
        var separator: Unicode.Scalar = " "
        var ending: Unicode.Scalar = " "
    }

    private(set) var shape = Shape()
    /// Three numbers in the order of the text. The year of an era has become a Gregorian one.
    private(set) var date: [Int] = []
    /// Whether spaces follow the separators of the date.
    private(set) var isDateSpaced = false
    /// Whether a mark stands before the header, as iOS writes it for an entry with a file.
    let isMarked: Bool
    /// Since midnight.
    private(set) var second = 0
    /// The letters around the time, such as `pm` or `klo`.
    private(set) var word = ""
    /// The line behind the header.
    private(set) var rest = ""

    private var signs: [Unicode.Scalar] = []
    private var position = 0

    init?(_ line: String) {
        let scalars = line.unicodeScalars
        isMarked = scalars.first == "\u{200E}"
        var ends: [String.Index] = []
        for index in scalars.indices.prefix(80) where !scalars[index].isDirectionMark {
            signs.append(Self.plain(scalars[index]))
            ends.append(scalars.index(after: index))
            // Most lines that are no header fail here.
            if signs.count == 1, !Self.mayBegin(with: signs[0]) { return nil }
        }
        shape.isBracketed = take("[")
        let start = position
        if !(readDay() && readWords() && readTime() && readEnding()) {
            guard shape.isBracketed || signs.first?.isDigit == true else { return nil }
            (position, word) = (start, "")
            shape = Shape(isBracketed: shape.isBracketed, isTimeFirst: true)
            guard readWords(), readTime(), readWords(), readDay(), readEnding() else { return nil }
        }
        second = WhatsAppWords.hour(second / 3600, word) * 3600 + second % 3600
        rest = String(scalars[ends[position - 1]...])
    }

    private static func mayBegin(with sign: Unicode.Scalar) -> Bool {
        sign == "[" || sign.isDigit
            || WhatsAppWords.eras.contains { $0.0.unicodeScalars.first == sign }
    }

    private mutating func readDay() -> Bool {
        date = []
        for index in 0..<3 {
            let era = index == 1 ? nil : readEra()
            guard let number = number(digits: 1...(era == nil ? 4 : 3)) else { return false }
            date.append(number + (era ?? 0))
            if index == 2 { break }
            guard let sign = next, "./-年月년월".unicodeScalars.contains(sign) else { return false }
            shape.separator = sign
            position += 1
            isDateSpaced = take(" ")
        }
        // Some languages put the era behind the date: 6/13/30 H.
        let (end, hadEra) = (position, shape.hasEra)
        if date[2] < 100, take(" "), let era = readEra(), next == "," || next == " " {
            date[2] += era
        } else {
            (position, shape.hasEra) = (end, hadEra)
        }
        _ = take("日") || take("일")
        shape.hasLongYear = date.contains { $0 > 999 }
        return true
    }

    private mutating func readEra() -> Int? {
        guard next?.isDigit == false, let era = WhatsAppWords.eras.first(where: { take($0.0) })
        else { return nil }
        shape.hasEra = true
        return era.1
    }

    private mutating func readTime() -> Bool {
        guard let hour = number(digits: 1...2), take(":") || take(".") || take(" h "),
            let minute = number(digits: 2...2), hour <= 24, minute < 60
        else { return false }
        second = hour * 3600 + minute * 60
        let mark = position
        if take(":") || take(".") || take(" min "), let extra = number(digits: 2...2), extra <= 60 {
            second += extra
            shape.hasSeconds = true
        } else {
            position = mark
        }
        return true
    }

    /// Up to the next digit.
    private mutating func readWords() -> Bool {
        for _ in 0..<24 {
            guard let sign = next else { return false }
            if sign.isDigit { return true }
            skip(sign)
        }
        return false
    }

    private mutating func readEnding() -> Bool {
        for _ in 0..<24 {
            guard let sign = next, !sign.isDigit else { return false }
            if shape.isBracketed ? take("]") : take(" - ") || take(": ") {
                shape.ending = sign
                if shape.isBracketed { _ = take(" - ") || take(": ") || take(" ") }
                return true
            }
            skip(sign)
        }
        return false
    }

    private mutating func skip(_ sign: Unicode.Scalar) {
        position += 1
        if sign == "," {
            shape.hasComma = true
        } else if sign != " ", sign != "." {
            word += sign.properties.lowercaseMapping
        }
    }

    private var next: Unicode.Scalar? { position < signs.count ? signs[position] : nil }

    private mutating func take(_ text: String) -> Bool {
        guard signs[position...].starts(with: text.unicodeScalars) else { return false }
        position += text.unicodeScalars.count
        return true
    }

    private mutating func number(digits: ClosedRange<Int>) -> Int? {
        let found = signs[position...].prefix(while: \.isDigit)
        guard digits.contains(found.count) else { return nil }
        position += found.count
        return found.reduce(0) { $0 * 10 + Int($1.value) - 0x30 }
    }

    /// ASCII for the digits, spaces, commas and dashes of any script.
    private static func plain(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        if scalar.isASCII { return scalar }
        let properties = scalar.properties
        if properties.numericType == .decimal, let value = properties.numericValue {
            return Unicode.Scalar(0x30 + UInt8(value))
        }
        if properties.isWhitespace { return " " }
        return properties.isDash ? "-" : "،，、".unicodeScalars.contains(scalar) ? "," : scalar
    }
}

extension Unicode.Scalar {
    fileprivate var isDigit: Bool { value &- 0x30 < 10 }

    /// Invisible signs that steer the direction of text, and the byte order mark.
    var isDirectionMark: Bool {
        switch value {
        case 0x200E, 0x200F, 0x061C, 0x202A...0x202E, 0x2066...0x2069, 0xFEFF: true
        default: false
        }
    }
}

extension String {
    /// Without direction marks, and without white space at either end.
    var visible: String { String(unicodeScalars.filter { !$0.isDirectionMark }).trimmed }
}
