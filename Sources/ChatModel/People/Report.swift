package import Bytes

/// A report's id. Its high half is the time, so that ids sort by age.
package typealias ReportID = Identifier<Report>

/// A complaint to the operators. It copies no message, so that erased stays erased.
package struct Report: Equatable, Sendable {
    /// Who complains.
    package var reporter: UserID
    /// About whom.
    package var user: UserID
    /// In the reporter's words.
    package var reason: String
    /// Where the message is, if it is about one.
    package var conversation: ConversationID?
    /// That message, or 0.
    package var seq: EntrySequence = 0

    /// A report about a person.
    package init(reporter: UserID, user: UserID, reason: String) {
        self.reporter = reporter
        self.user = user
        self.reason = reason
    }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        reporter = try reader.readID()
        user = try reader.readID()
        reason = try reader.readText()
        conversation = try reader.readOptionalID()
        seq = try reader.readVarint()
    }

    /// Appends its bytes, in commands and rows alike.
    package func write(to writer: inout ByteWriter) {
        writer.write(id: reporter)
        writer.write(id: user)
        writer.write(text: reason)
        writer.write(optionalID: conversation)
        writer.write(varint: seq)
    }
}
