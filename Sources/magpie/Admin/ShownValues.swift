import Foundation

/// A user in an answer.
struct ShownUser: Decodable, CustomStringConvertible {
    let id: String
    let username: String?
    let displayName: String?
    let deleted: Bool?

    /// What other commands take for this user. A deleted account has only its id.
    var description: String { deleted == true ? id : username ?? id }
}

/// Milliseconds since 1970, shown to the minute in UTC like the times of the log.
struct ShownTime: Decodable, CustomStringConvertible {
    let description: String

    init(from decoder: any Decoder) throws {
        let date = Date(timeIntervalSince1970: Double(try UInt64(decimalIn: decoder) / 1_000))
        description = "\(date.formatted(.iso8601).prefix(16).replacing("T", with: " ")) UTC"
    }
}

/// Bytes, shown in the megabytes that the settings use.
struct ShownSize: Decodable, CustomStringConvertible {
    let description: String

    init(from decoder: any Decoder) throws {
        description = megabytes(try UInt64(decimalIn: decoder))
    }
}

func megabytes(_ bytes: UInt64) -> String { "\(bytes / 1_000_000) MB" }

/// A number to reckon with.
struct Count: Decodable {
    let value: UInt64

    init(from decoder: any Decoder) throws { value = try UInt64(decimalIn: decoder) }
}

extension UInt64 {
    /// The protocol's JSON has 64-bit integers as text.
    fileprivate init(decimalIn decoder: any Decoder) throws {
        guard let number = UInt64(try String(from: decoder)) else {
            throw CommandFailure("expected a number")
        }
        self = number
    }
}

/// Text that fills a column of a table, with at least one space behind it.
func column(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
}

/// A line for each fact that has a value.
func labelled(_ facts: KeyValuePairs<String, (any CustomStringConvertible)?>) -> [String] {
    facts.compactMap { label, value in value.map { column(label, 20) + $0.description } }
}
