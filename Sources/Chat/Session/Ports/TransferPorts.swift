package import ChatModel

/// Hands out the data for a backup. The caller has checked that an operator asks.
package protocol BackupPort: Sendable {
    /// The answer is the bytes of a `BackupAnswer`.
    func backUp(_ request: BackupRequest, answer: @escaping Answer<[UInt8]>)
}

/// Takes the history of another chat program. The caller has checked that an operator asks.
package protocol ImportPort: Sendable {
    func importBatch(_ request: ImportRequest, answer: @escaping Answer<ImportAnswer>)
}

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
