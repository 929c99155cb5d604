package import Bytes

/// A report's id. Its high half is the time, so that ids sort by age.
package typealias ReportID = Identifier<Report>

/// A complaint to the operators.
package struct Report: Equatable, PortableRecord {
    /// What the reported message said, so that its sender cannot empty the report.
    package struct Copy: Equatable, PortableRecord {
        /// A copy is kept for at most 30 days.
        package static let lifeMs: Milliseconds = 30 * 86_400_000

        /// The text, and a line with the name of each file.
        package var text: String
        /// The message was encrypted, so only the reporter says that this was its text.
        package var isQuoted: Bool
        /// The inner time at which it goes. Apply sets it.
        package var endMs: Milliseconds = 0

        package init(text: String, isQuoted: Bool) {
            self.text = text
            self.isQuoted = isQuoted
        }

        package static var blank: Self { Self(text: "", isQuoted: false) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("text", &text, shown: \.asText)
            try coder.field("isQuoted", &isQuoted)
            try coder.field("endMs", &endMs, shown: \.asTime)
        }
    }

    package var reporter: UserID
    package var user: UserID
    /// In the reporter's words.
    package var reason: String
    /// Where the message is, if it is about one.
    package var conversation: ConversationID?
    /// That message, or 0.
    package var seq: EntrySequence = 0
    package var copy: Copy?
}

// With an initializer in its body, the type would have no memberwise one.
extension Report {
    /// Takes every field, so that the engine's rules for going back can name them all.
    package static let memberwise = Self.init(reporter:user:reason:conversation:seq:copy:)

    /// A report about a person.
    package init(reporter: UserID, user: UserID, reason: String) {
        self.reporter = reporter
        self.user = user
        self.reason = reason
    }

    package static var blank: Self { Self(reporter: .zero, user: .zero, reason: "") }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("reporter", &reporter)
        try coder.field("user", &user)
        try coder.field("reason", &reason, shown: \.asText)
        try coder.field("conversation", &conversation)
        try coder.field("seq", &seq)
        try coder.field("copy", &self.copy, as: .last())
    }
}
