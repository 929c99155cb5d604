import FoundationEssentials

/// A moment as people and other programs read it, to the second, in UTC.
package struct UTCTime: CustomStringConvertible {
    /// By RFC 3339.
    package let iso: String

    package init(ms: UInt64) {
        iso = Date(timeIntervalSince1970: Double(ms / 1_000)).formatted(.iso8601)
    }

    /// `2026-01-31`.
    package var date: String { String(iso.dropLast(10)) }
    /// `12:00:00`.
    package var time: String { String(iso.suffix(9).dropLast()) }
    /// For people.
    package var description: String { "\(date) \(time) UTC" }
}
