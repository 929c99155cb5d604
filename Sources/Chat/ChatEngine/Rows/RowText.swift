import Bytes
package import ChatModel
package import LSMTree

/// The values of rows about people and conversations in words, for dumps.
package struct RowText {
    private let quote: (String) -> String

    /// - Parameter quote: makes what people wrote safe to show.
    package init(quote: @escaping (String) -> String) { self.quote = quote }

    /// Nil for secrets, for rows that only count, and for bytes that are no such row.
    package func describe(_ keyspace: Keyspace, key: [UInt8], value: [UInt8]) -> String? {
        guard let field = key.dropFirst(KeySchema.partitionBytes).first else { return nil }
        let facts = try? facts(keyspace, field, value)
        return facts?.compactMap(\.self).joined(separator: ", ")
    }

    /// A key epoch in words.
    package static func describe(_ record: KeyEpochRecord, hash: [UInt8]) -> String {
        let members = record.members.map(\.user.description).joined(separator: " and ")
        return "key epoch \(record.number) with hash \(start(of: hash)), "
            + "signed by \(record.signer.user), for \(members)"
    }

    /// Encrypted content in words. Its hash is that of its key epoch.
    package static func describe(encrypted: [UInt8]) -> String {
        let hash = EncryptedMessage(encrypted).map { " under hash " + start(of: $0.keyEpochHash) }
        return "encrypted, \(encrypted.count) bytes\(hash ?? "")"
    }

    /// Enough of a hash or a public key to tell it from others.
    private static func start(of bytes: some Collection<UInt8>) -> String {
        Hex.encode(Array(bytes.prefix(8))) + "…"
    }

    /// ``KeySchema/fields`` names the numbers.
    private func facts(_ keyspace: Keyspace, _ field: UInt8, _ value: [UInt8]) throws -> [String?]?
    {
        switch (keyspace, field) {
        case (.accounts, 0):
            let row = try ProfileRow(decoding: value)
            let picture = row.avatar.isEmpty ? nil : "picture \(quote(row.avatar))"
            return ["user name \(quote(row.name))", "shown as \(quote(row.displayName))", picture]
        case (.accounts, 2):
            let row = try DeviceRow(decoding: value)
            let (since, used) = (UTCTime(ms: row.createdAtMs), UTCTime(ms: row.lastUsedMs))
            return [quote(row.name), "since \(since)", "last used \(used)"]
        case (.accounts, 3):
            let row = try Account(decoding: value)
            let guest = row.guestUntilMs.map { "guest until \(UTCTime(ms: $0))" }
            let program = row.program.map { "\($0)" }
            return ["\(row.status)", row.isOperator ? "operator" : nil, guest, program]
        case (.accounts, 6):
            return try IdentitiesRow(decoding: value).items.map {
                "identity \($0.identity.version) \(Self.start(of: $0.identity.identity)) "
                    + "with a key backup, added \(UTCTime(ms: $0.addedAtMs))"
            }
        case (.accounts, 7):
            // The URL may hold a secret.
            let row = try BotSettings(decoding: value)
            let way = row.eventsURL == nil ? "socket \(row.socket)" : "events by URL"
            return [way] + row.commands.map(quote)
        case (.conversations, 0):
            let row = try HeadRow(decoding: value)
            return [
                "\(row.kind) \(quote(row.title))", "members \(row.memberCount)",
                "messages \(row.m)", "last seq \(row.seq) at \(UTCTime(ms: row.lastAtMs))",
                row.keyEpoch.map { "encrypted under key epoch \($0.number)" },
                row.keyEpoch?.isStale == true ? "stale" : nil,
            ]
        case (.conversations, 1):
            let row = try MemberRow(decoding: value)
            let left = row.left.map { "left at seq \($0.seq)" }
            let program = row.program.map { "\($0)" }
            return ["\(row.role)", program, "joined at seq \(row.joinedSeq)", left]
        case (.conversations, 3): return [quote(try String(decoding: value))]
        case (.conversations, 5):
            return try ReactionsRow(decoding: value).reactions.map {
                "\(quote($0.emoji)) \($0.count)"
            }
        case (.conversations, 6): return try OwnReactionsRow(decoding: value).emoji.map(quote)
        case (.conversations, 9):
            return try OwnSettings(decoding: value).draft.map { ["draft \(quote($0))"] }
        case (.conversations, 11):
            let row = try GroupProfile(decoding: value)
            return [
                "description \(quote(row.description ?? ""))", row.picture.map { "picture \($0)" },
            ]
        case (.conversations, 19):
            let row = try KeyEpochRow(decoding: value)
            return KeyEpochRecord(row.record).map { [Self.describe($0, hash: row.hash)] }
        case (.conversations, 20):
            let givers = try WrappedKeysRow(decoding: value).shared.map { "shared by \($0.giver)" }
            return ["a wrapped key"] + givers
        case (.conversations, 21): return ["events up to seq \(try UInt64(decoding: value))"]
        case (.conversations, 23):
            let row = try DeletionRow(decoding: value)
            return ["deleted at seq \(row.seq)", "purged up to seq \(row.purgedSeq)"]
        case (.meta, _): return try facts(ShardTable(rawValue: field), value)
        default: return nil
        }
    }

    private func facts(_ table: ShardTable?, _ value: [UInt8]) throws -> [String?]? {
        switch table {
        case .splits:
            return try SplitsRow(decoding: value).splits.map {
                let share = $0.isByKind ? "with the accounts" : "from slot \($0.slot.rawValue)"
                return "shard \($0.child) \(share)"
                    + ($0.isFinished ? " since turn \($0.turn)" : " reserved")
            }
        case .reports:
            let row = try Report(decoding: value)
            let copy = row.copy.map { "copy \(quote($0.text))" }
            return ["by \(row.reporter)", "about \(row.user)", quote(row.reason), copy]
        default: return nil
        }
    }
}
