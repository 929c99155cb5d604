/// A moment as people and other programs read it, to the second, in UTC.
package struct UTCTime: CustomStringConvertible {
    /// `2026-01-31`.
    package let date: String
    /// `12:00:00`.
    package let time: String

    /// By Howard Hinnant's `civil_from_days`.
    package init(ms: UInt64) {
        let (seconds, days) = (ms / 1_000 % 86_400, ms / 86_400_000 + 719_468)
        let dayOfEra = days % 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let fromMarch = (5 * dayOfYear + 2) / 153
        let year = days / 146_097 * 400 + yearOfEra + (fromMarch < 10 ? 0 : 1)
        func joined(_ numbers: [UInt64], by separator: String) -> String {
            numbers.map { $0 < 10 ? "0\($0)" : "\($0)" }.joined(separator: separator)
        }
        date = joined(
            [year, (fromMarch + 2) % 12 + 1, dayOfYear - (153 * fromMarch + 2) / 5 + 1], by: "-")
        time = joined([seconds / 3_600, seconds / 60 % 60, seconds % 60], by: ":")
    }

    /// By RFC 3339.
    package var iso: String { "\(date)T\(time)Z" }

    /// For people.
    package var description: String { "\(date) \(time) UTC" }
}
