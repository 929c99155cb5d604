import ChatText
import Foundation

/// Times as exports write them, in milliseconds since 1970. Implausible ones are nil.
enum Moment {
    static func milliseconds(_ count: Int?) -> UInt64? {
        guard let count, (1..<7_258_118_400_000).contains(count) else { return nil }  // until 2200
        return UInt64(count)
    }

    /// Whether a time lies in 1970, but would lie between 2001 and 2200 if it counted seconds.
    static func isInSeconds(_ atMs: UInt64) -> Bool {
        (1_000_000_000..<7_258_118_400).contains(atMs)
    }

    /// From `1712345678` or `1712345678.000200`.
    static func seconds(_ text: String?) -> UInt64? {
        guard let parts = text?.parts(separatedBy: "."), parts.count <= 2 else { return nil }
        return milliseconds(Int(parts[0] + ((parts.count == 2 ? parts[1] : "") + "000").prefix(3)))
    }

    /// From ISO 8601. `zone` applies if the text names no offset.
    static func iso(_ text: String?, in zone: TimeZone = .gmt) -> UInt64? {
        guard let text = text?.replacing(" ", with: "T") else { return nil }
        let hasOffset = text.dropFirst(19).contains { "Z+-".contains($0) }
        guard let date = try? Date(hasOffset ? text : text + "Z", strategy: .iso8601) else {
            return nil
        }
        // A thousandth must not be lost to the rounding of a `Double`.
        let wallMs = Int((date.timeIntervalSince1970 * 1e6).rounded(.toNearestOrEven) / 1e3)
        return milliseconds(
            hasOffset ? wallMs : utc(wall: wallMs / 1000, in: zone) * 1000 + wallMs % 1000)
    }

    /// Days since 1970, or nil if there is no such date.
    static func day(year: Int, month: Int, day: Int) -> Int? {
        guard (1970..<2100).contains(year), (1...12).contains(month), (1...31).contains(day) else {
            return nil
        }
        var time = tm()
        (time.tm_year, time.tm_mon, time.tm_mday) = (
            Int32(year - 1900), Int32(month - 1), Int32(day)
        )
        // The call moves a day that the month lacks into the next one.
        let seconds = timegm(&time)
        return time.tm_mday == day ? seconds / 86400 : nil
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
}
