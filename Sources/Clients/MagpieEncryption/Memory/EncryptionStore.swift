/// Keeps what a device must not forget: its keys, the identities that it has accepted, and whom it
/// writes to. ``FileEncryptionStore`` keeps that in a directory; implement this protocol to keep it
/// elsewhere, such as in a vault.
///
/// Anyone who can read the records can read the user's messages. The client makes one call at a
/// time. Records are opaque. Keys are at most 80 characters of `0-9`, `a-z` and `-`.
public protocol EncryptionStore: Sendable {
    /// Returns all records by their keys. The client calls this first, before it signs in.
    func open() async throws -> [String: [UInt8]]
    /// Adds a record, or replaces the one with this key, and returns once that is durable. A crash
    /// during the call must leave the old state or the new one.
    func save(_ record: [UInt8], key: String) async throws
    /// Ends the use that ``open()`` began. The records stay.
    func close() async
}
