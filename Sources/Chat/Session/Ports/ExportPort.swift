package import ChatModel

/// Begins exports. The caller has checked that an operator asks, or the export's reader.
package protocol ExportPort: Sendable {
    /// One conversation or all, as a user may read them, or (nil) whole. `asker` pays for the
    /// work, and the export ends if their account is closed; nil is the operator.
    func export(
        _ conversation: ConversationID?, for reader: UserID?, by asker: UserID?,
        answer: @escaping Answer<any ExportStream>)
}

/// A ZIP archive that is made while it is read. Calls come one at a time.
package protocol ExportStream: Sendable {
    /// What to call the file.
    var name: String { get }
    /// The next bytes, which may be none; nil at the end.
    func next(answer: @escaping Answer<[UInt8]?>)
}
