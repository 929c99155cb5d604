import ChatText
import Foundation

/// Times as exports write them, in milliseconds since 1970. Implausible ones are nil.
enum Moment {
    static func milliseconds(_ count: Int?) -> UInt64? {
        guard let count, (1..<7_258_118_400_000).contains(count) else { return nil }  // until 2200
        return UInt64(count)
    }

    /// From `1712345678` or `1712345678.000200`.
    static func seconds(_ text: String?) -> UInt64? {
        guard let parts = text?.parts(separatedBy: "."), parts.count <= 2 else { return nil }
        return milliseconds(Int(parts[0] + ((parts.count == 2 ? parts[1] : "") + "000").prefix(3)))
    }

    /// From ISO 8601. `zone` applies if the text names no offset.
    static func iso(_ text: String?, in zone: TimeZone = .gmt) -> UInt64? {
        guard let groups = text.flatMap(isoPattern.first) else { return nil }
        let numbers = groups.map { $0.flatMap { Int($0) } ?? 0 }
        guard let day = day(year: numbers[1], month: numbers[2], day: numbers[3]) else {
            return nil
        }
        let wall = day * 86400 + numbers[4] * 3600 + numbers[5] * 60 + numbers[6]
        let offset = (numbers[9] * 3600 + numbers[10] * 60) * (groups[8] == "-" ? -1 : 1)
        let utc = groups[8] == nil ? utc(wall: wall, in: zone) : wall - offset
        return milliseconds(utc * 1000 + (Int(((groups[7] ?? "") + "000").prefix(3)) ?? 0))
    }

    /// Days since 1970, or nil if there is no such date.
    static func day(year: Int, month: Int, day: Int) -> Int? {
        guard (1970..<2100).contains(year), (1...12).contains(month) else { return nil }
        let lengths = [31, year % 4 == 0 ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        guard (1...lengths[month - 1]).contains(day) else { return nil }
        return (year - 1970) * 365 + (year - 1969) / 4 + lengths[..<(month - 1)].reduce(day - 1, +)
    }

    /// The second at which clocks in `zone` showed `wall`. When daylight saving time ends they show
    /// an hour twice: then the first time counts, unless it lies well before `previous`.
    static func utc(wall: Int, in zone: TimeZone, previous: Int = 0) -> Int {
        func offset(_ second: Int) -> Int {
            zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double(second)))
        }
        let (first, second) = (wall - offset(wall - 86400), wall - offset(wall + 86400))
        guard first != second, second + offset(second) == wall else { return first }
        return first + offset(first) == wall && first >= previous - 120 ? first : second
    }

    private static let isoPattern = Pattern(
        #"^(\d{4})-(\d\d)-(\d\d)[T ](\d\d):(\d\d):(\d\d)(?:\.(\d+))?"#
            + #"(?:([Z+-])(?:(\d\d):?(\d\d))?)?$"#)
}
