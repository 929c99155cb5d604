import Bytes
import ChatModel
import LSMTree

/// The identities that an account keeps, newest first.
struct IdentitiesRow: StoredRow {
    struct Item: Equatable {
        var identity: OwnIdentity
        var addedAtMs: Milliseconds
    }

    var items: [Item] = []

    static func read(_ reader: inout ByteReader) throws -> Self {
        let count = try reader.readCount(max: OwnIdentity.keptMax)
        return IdentitiesRow(
            items: try (0..<count).map { _ in
                Item(identity: try OwnIdentity(from: &reader), addedAtMs: try reader.readVarint())
            })
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(items.count))
        for item in items {
            item.identity.write(to: &writer)
            writer.write(varint: item.addedAtMs)
        }
    }
}

extension RowView {
    func identities(_ user: UserID) throws -> IdentitiesRow {
        try row(.accounts, KeySchema.identities(user)) ?? IdentitiesRow()
    }

    /// Whether an identity is news to an account; false for a repeat. Throws if the account cannot
    /// take it.
    func isNew(_ identity: OwnIdentity, of user: UserID) throws -> Bool {
        let account = try account(user)
        guard !account.isDeleted else { throw ServiceError.accountClosed }
        guard !account.isGuest else {
            throw ServiceError(.permissionDenied, "guests cannot set up encryption")
        }
        guard account.program == nil else { throw ServiceError.programAndEncrypted }
        let kept = try identities(user).items.map(\.identity)
        if kept.contains(identity) { return false }
        let next = UInt64(kept.first?.version ?? 0) + 1
        guard identity.version == next else {
            throw ServiceError(.conflict, "version: the next one is \(next)")
        }
        return true
    }
}
