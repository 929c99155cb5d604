/// Keeps a client's unanswered changes beyond the end of its program. ``FileOutbox`` keeps them in
/// a directory; implement this protocol to keep them elsewhere, such as in your own database.
///
/// The client makes one call at a time. Records are opaque, and hold the text of messages. Keys are
/// at most 64 characters of `0-9`, `a-f` and `-`.
public protocol OutboxStore: Sendable {
    /// Returns all records by their keys. The client calls this first, before it signs in.
    func open() async throws -> [String: [UInt8]]
    /// Adds a record, or replaces the one with this key, and returns once that is durable. A crash
    /// during the call must leave the old state or the new one.
    func save(_ record: [UInt8], key: String) async throws
    /// Removes a record if it exists.
    func remove(key: String) async throws
    /// Ends the use that ``open()`` began. The records stay.
    func close() async
}
