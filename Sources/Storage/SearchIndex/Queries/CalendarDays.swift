/// A day, month or year of the Gregorian calendar, as people write it.
///
///     2026-12-18   2026/12/18   18.12.2026   18-12-26   12/18/2026   2026年12月18日
/// 18.12. 12/18 2026-12 2026 december 18-dec "December 18, 2026" today gestern friday
///
/// What has two readings (03/04/2026) is none. With dots the day comes first, as wherever people
/// write dots. Without a year, or with a weekday alone, it is the last that has begun.
package struct CalendarDays: Equatable, Sendable {
    /// Days since 1970-01-01, both included.
    package let days: ClosedRange<Int>

    private static let years = 1970...9999

    /// Reads a text; `today` counts from 1970-01-01. Nil when it names nothing, or two things.
    package init?(_ text: String, today: Int) {
        let words = Self.words(of: text)
        if let distance = CalendarWords.near[words.joined(separator: " ")] {
            let day = max(0, today + distance)
            days = day...day
            return
        }
        var numbers: [Number] = []
        var month: Int?
        var weekday: Int?
        for word in words where !CalendarWords.fillers.contains(word) {
            if let value = Int(word), word.utf8.count <= 4 {
                numbers.append(Number(value: value, digits: word.utf8.count))
            } else if month == nil, let number = CalendarWords.month(word) {
                month = number
            } else if weekday == nil, let number = CalendarWords.weekday(word) {
                weekday = number
            } else {
                return nil
            }
        }
        let isDayFirst = text.contains(".")
        let found: ClosedRange<Int>?
        switch (month, numbers.count) {
        case (nil, 0): found = weekday.map { Self.last(weekday: $0, today) }
        case (nil, 1): found = numbers[0].year.flatMap { Self.year($0) }
        case (nil, 2):
            found = Self.month(of: numbers) ?? Self.day(of: numbers, isDayFirst: isDayFirst, today)
        case (nil, 3): found = Self.day(of: numbers, isDayFirst: isDayFirst)
        case (let month?, 0): found = Self.last(today) { Self.month($0, month) }
        case (let month?, 1):
            found =
                numbers[0].year.map { Self.month($0, month) }
                ?? Self.last(today) { Self.day($0, month, numbers[0].value) }
        case (let month?, 2):
            let isYearFirst = numbers[0].year != nil
            let (year, day) = isYearFirst ? (numbers[0], numbers[1]) : (numbers[1], numbers[0])
            found = year.yearOrShort.flatMap { Self.day($0, month, day.value) }
        default: found = nil
        }
        guard let found else { return nil }
        days = found
    }

    /// The milliseconds since 1970 that lie in it where clocks are `offset` milliseconds ahead of
    /// UTC: from the first to behind the last.
    package func times(offset: Int) -> Range<UInt64> {
        func start(_ day: Int) -> UInt64 { UInt64(max(0, day * 86_400_000 - offset)) }
        return start(days.lowerBound)..<start(days.upperBound + 1)
    }

    // MARK: Reading

    private struct Number {
        let value: Int
        let digits: Int

        var year: Int? { digits == 4 ? value : nil }
        /// Of two digits, a year that clocks have shown.
        var yearOrShort: Int? { digits == 2 ? value + (value < 70 ? 2000 : 1900) : year }
    }

    /// Runs of digits and runs of letters, folded as for the index: any case, width and digits.
    private static func words(of text: String) -> [String] {
        var words: [String] = []
        var tokenizer = Tokenizer()
        var text = text
        text.withUTF8 { bytes in
            tokenizer.scan(UnsafeRawBufferPointer(bytes)) { kind, token, _, _, _ in
                if kind == .part { return }
                var isNumber: Bool?
                for scalar in String(decoding: token, as: UTF8.self).unicodeScalars {
                    let isDigit = ("0"..."9").contains(scalar)
                    if isDigit != isNumber { words.append("") }
                    isNumber = isDigit
                    words[words.count - 1].unicodeScalars.append(scalar)
                }
            }
        }
        return words
    }

    private static func month(of numbers: [Number]) -> ClosedRange<Int>? {
        if let year = numbers[0].year { return month(year, numbers[1].value) }
        return numbers[1].year.flatMap { month($0, numbers[0].value) }
    }

    private static func day(of numbers: [Number], isDayFirst: Bool) -> ClosedRange<Int>? {
        if let year = numbers[0].year { return day(year, numbers[1].value, numbers[2].value) }
        guard let year = numbers[2].yearOrShort else { return nil }
        let dayFirst = day(year, numbers[1].value, numbers[0].value)
        let monthFirst = day(year, numbers[0].value, numbers[1].value)
        if let dayFirst, let monthFirst, dayFirst != monthFirst, !isDayFirst { return nil }
        return dayFirst ?? monthFirst
    }

    /// A day and a month, without a year.
    private static func day(
        of numbers: [Number], isDayFirst: Bool, _ today: Int
    ) -> ClosedRange<Int>? {
        guard numbers.allSatisfy({ $0.digits <= 2 }) else { return nil }
        let (one, other) = (numbers[0].value, numbers[1].value)
        let dayFirst = last(today) { day($0, other, one) }
        let monthFirst = isDayFirst ? nil : last(today) { day($0, one, other) }
        if let dayFirst, let monthFirst, dayFirst != monthFirst { return nil }
        return dayFirst ?? monthFirst
    }

    // MARK: The calendar

    private static func day(_ year: Int, _ month: Int, _ day: Int) -> ClosedRange<Int>? {
        guard let month = self.month(year, month), day >= 1, day <= month.count else { return nil }
        let number = month.lowerBound + day - 1
        return number...number
    }

    private static func month(_ year: Int, _ month: Int) -> ClosedRange<Int>? {
        guard (1...12).contains(month), let days = self.year(year) else { return nil }
        let lengths = [31, days.count - 337, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        let first = days.lowerBound + lengths[..<(month - 1)].reduce(0, +)
        return first...(first + lengths[month - 1] - 1)
    }

    private static func year(_ year: Int) -> ClosedRange<Int>? {
        guard years.contains(year) else { return nil }
        /// Days before the first of January.
        func start(_ year: Int) -> Int {
            let past = year - 1
            return past * 365 + past / 4 - past / 100 + past / 400 - 719_162
        }
        return start(year)...(start(year + 1) - 1)
    }

    /// The last of what comes once a year, or in some years, that has begun.
    private static func last(
        _ today: Int, _ days: (_ year: Int) -> ClosedRange<Int>?
    ) -> ClosedRange<Int>? {
        let thisYear = 1970 + today * 400 / 146_097 + 1
        // A 29th of February is at most eight years away.
        for year in ((thisYear - 9)...thisYear).reversed() {
            if let found = days(year), found.lowerBound <= today { return found }
        }
        return nil
    }

    private static func last(weekday: Int, _ today: Int) -> ClosedRange<Int> {
        // 1970-01-01 was a Thursday; Monday is 0.
        let day = max(0, today - (today + 3 - weekday + 7) % 7)
        return day...day
    }
}

/// Words of dates in English, German, French and Spanish, folded.
private enum CalendarWords {
    /// Days from today.
    static let near = [
        "today": 0, "heute": 0, "aujourdhui": 0, "aujourd hui": 0, "hoy": 0,
        "yesterday": -1, "gestern": -1, "hier": -1, "ayer": -1,
        "tomorrow": 1, "morgen": 1, "demain": 1, "manana": 1,
    ]

    /// What stands between the parts: "18th of", "1er", "18 de", 年月日, 년월일.
    static let fillers: Set<String> = [
        "st", "nd", "rd", "th", "of", "the", "er", "le", "de", "del", "el", "den",
        "年", "月", "日", "년", "월", "일",
    ]

    private static let months = [
        "january januar janner janvier enero", "february februar fevrier febrero",
        "march marz maerz mars marzo", "april avril abril", "may mai mayo", "june juni juin junio",
        "july juli juillet julio", "august aout agosto", "september septembre septiembre setiembre",
        "october oktober octobre octubre", "november novembre noviembre",
        "december dezember decembre diciembre",
    ].map { $0.split(separator: " ") }

    private static let weekdays = [
        "monday montag lundi lunes", "tuesday dienstag mardi martes",
        "wednesday mittwoch mercredi miercoles", "thursday donnerstag jeudi jueves",
        "friday freitag vendredi viernes", "saturday samstag samedi sabado",
        "sunday sonntag dimanche domingo",
    ].map { $0.split(separator: " ") }

    /// 1…12.
    static func month(_ word: String) -> Int? { place(of: word, in: months).map { $0 + 1 } }

    /// 0…6, from Monday.
    static func weekday(_ word: String) -> Int? { place(of: word, in: weekdays) }

    /// The only row with a name that begins so; three letters are enough.
    private static func place(of word: String, in rows: [[Substring]]) -> Int? {
        guard word.utf8.count >= 3 else { return nil }
        let found = rows.indices.filter { rows[$0].contains { $0.hasPrefix(word) } }
        return found.count == 1 ? found[0] : nil
    }
}
