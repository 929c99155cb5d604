import Foundation

/// The header by which an authority says when to come back (RFC 9110 §10.2.3).
enum RetryAfter {
    /// Seconds from `now` on, at most a week: no authority's limits reach further. Nil when the
    /// header says nothing.
    static func seconds(_ header: String, now: Int64) -> Int64? {
        let wait: Int64
        if let seconds = Int64(header) {
            wait = seconds
        } else {
            let format = DateFormatter()
            format.locale = Locale(identifier: "en_US_POSIX")
            format.timeZone = TimeZone(identifier: "GMT")
            format.dateFormat = "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
            guard let date = format.date(from: header),
                let seconds = Int64(exactly: date.timeIntervalSince1970.rounded())
            else { return nil }
            wait = seconds.subtractingReportingOverflow(now).partialValue
        }
        return min(max(wait, 0), Attempts.waitMax)
    }
}
