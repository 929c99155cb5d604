/// A moment as people and other programs read it, to the second, in UTC.
package struct UTCTime: CustomStringConvertible {
    /// By RFC 3339.
    package let iso: String

    /// Exports and dumps write a time in each line, and Foundation's calendar is slow for that.
    package init(ms: UInt64) {
        let (days, second) = (ms / 1_000).quotientAndRemainder(dividingBy: 86_400)
        // Counted from March of the year 0, a leap day ends its year, and 400 years repeat.
        let (era, day) = (days + 719_468).quotientAndRemainder(dividingBy: 146_097)
        let leapDays: UInt64 = day / 1_460 - day / 36_524 + day / 146_096
        let year: UInt64 = (day - leapDays) / 365
        let dayOfYear: UInt64 = day - (year * 365 + year / 4 - year / 100)
        let month: UInt64 = (5 * dayOfYear + 2) / 153
        var text = [UInt8](String(era * 400 + year + month / 10).utf8)
        text.reserveCapacity(32)
        func add(_ sign: Unicode.Scalar, _ number: UInt64) {
            text.append(UInt8(ascii: sign))
            text.append(UInt8(ascii: "0") + UInt8(number / 10))
            text.append(UInt8(ascii: "0") + UInt8(number % 10))
        }
        add("-", (month + 2) % 12 + 1)
        add("-", dayOfYear + 1 - (153 * month + 2) / 5)
        add("T", second / 3_600)
        add(":", second / 60 % 60)
        add(":", second % 60)
        text.append(UInt8(ascii: "Z"))
        iso = String(decoding: text, as: UTF8.self)
    }

    /// `2026-01-31`.
    package var date: String { String(iso.dropLast(10)) }
    /// `12:00:00`.
    package var time: String { String(iso.suffix(9).dropLast()) }
    /// For people.
    package var description: String { "\(date) \(time) UTC" }
}
