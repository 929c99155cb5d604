import ChatModel
import FoundationEssentials
import Synchronization

/// Times as HTTP writes them.
final class DateField: Sendable {
    private let latest = Mutex((second: UInt64.max, text: ""))

    /// The value of an answer's `Date`, which is formatted only once a second.
    func text(nowMs: Milliseconds) -> String {
        latest.withLock { latest in
            if latest.second != nowMs / 1_000 { latest = (nowMs / 1_000, Self.text(nowMs)) }
            return latest.text
        }
    }

    /// As `Sun, 06 Nov 1994 08:49:37 GMT`.
    static func text(_ ms: Milliseconds) -> String {
        let parts = Date(timeIntervalSince1970: Double(ms / 1_000)).formatted(.iso8601)
            .split(whereSeparator: "-TZ".contains)
        let day = "Thu Fri Sat Sun Mon Tue Wed".split(separator: " ")[Int(ms / 86_400_000 % 7)]
        let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
        return "\(day), \(parts[2]) \(months[(Int(parts[1]) ?? 1) - 1]) \(parts[0]) \(parts[3]) GMT"
    }
}
