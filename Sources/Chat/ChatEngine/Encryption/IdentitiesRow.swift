import Bytes
import ChatModel
import LSMTree

/// The identities that an account keeps, newest first.
struct IdentitiesRow: StoredRow, PortableRecord {
    struct Item: Equatable, PortableRecord {
        var identity: OwnIdentity
        var addedAtMs: Milliseconds

        static var blank: Self { Self(identity: .blank, addedAtMs: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try identity.code(&coder)
            try coder.field("addedAtMs", &addedAtMs, shown: \.asTime)
        }
    }

    var items: [Item] = []

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("identities", &items, as: .list(max: OwnIdentity.keptMax))
    }

    static func read(_ view: some RowView, _ user: UserID) throws -> IdentitiesRow {
        try view.row(.accounts, KeySchema.identities(user)) ?? IdentitiesRow()
    }

    /// Whether an identity is news to an account; false for a repeat. Throws if the account cannot
    /// take it.
    static func isNew(_ view: some RowView, _ identity: OwnIdentity, of user: UserID) throws -> Bool
    {
        let account = try view.account(user)
        guard !account.isDeleted else { throw ServiceError.accountClosed }
        guard !account.isGuest else {
            throw ServiceError(.permissionDenied, "guests cannot set up encryption")
        }
        guard account.program == nil else { throw ServiceError.programAndEncrypted }
        let kept = try IdentitiesRow.read(view, user).items.map(\.identity)
        if kept.contains(identity) { return false }
        let next = UInt64(kept.first?.version ?? 0) + 1
        guard identity.version == next else {
            throw ServiceError(.conflict, field: "version", "the next one is \(next)")
        }
        return true
    }
}
