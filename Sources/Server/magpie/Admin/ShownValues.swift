import ChatModel
import Foundation

extension UserView {
    /// What other commands take for this user. A deleted account has only its id.
    var handle: String { isDeleted || username.isEmpty ? id.description : username }
}

/// A time to the minute, in UTC like the times of the log.
func shownTime(_ ms: Milliseconds) -> String {
    let date = Date(timeIntervalSince1970: Double(ms / 1_000))
    return "\(date.formatted(.iso8601).prefix(16).replacing("T", with: " ")) UTC"
}

/// Bytes as MB of 1,000,000 bytes. Settings count in MiB instead.
func megabytes(_ bytes: UInt64) -> String { "\(bytes / 1_000_000) MB" }

extension String {
    var nonEmpty: String? { isEmpty ? nil : self }
}

/// Text that fills a column of a table, with at least one space behind it.
func column(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
}

/// The line that says what a partial answer may lack. A whole answer has none.
func missing(_ things: String, if isPartial: Bool) -> [String] {
    isPartial ? ["warning: \(things) may be missing here, because a shard is down"] : []
}

/// A line for each fact that has a value.
func labelled(_ facts: KeyValuePairs<String, (any CustomStringConvertible)?>) -> [String] {
    facts.compactMap { label, value in value.map { column(label, 20) + $0.description } }
}
