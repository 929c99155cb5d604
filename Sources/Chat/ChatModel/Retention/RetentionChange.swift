package import Bytes

/// A ``Command`` about the retention of one conversation.
package enum RetentionChange: Equatable, Portable {
    /// Replaces the members' choice.
    case choose(by: UserID, Retention)
    /// An operator's word.
    case exempt(Bool)
    /// Refused unless the choice still has this revision, and the shard's inner time is there.
    case expire(Expiry, revision: UInt64, dueMs: Milliseconds)
    /// A choice with the operator's policy, by which apply tells whether it shortens anything.
    case chooseUnder(RetentionPolicy, by: UserID, Retention)
    /// Indexes the next imported messages that lie behind newer ones.
    case indexImports
    /// Erases the first of those that were sent up to an inner time, or their files. Refused as
    /// `expire` is.
    case expireImports(
        sentUpToMs: Milliseconds, isOfFiles: Bool, revision: UInt64, dueMs: Milliseconds)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.choose)
        case 2: self = try reader.read(Self.exempt)
        case 3: self = try reader.read(Self.expire)
        case 4: self = try reader.read(Self.chooseUnder)
        case 5: self = .indexImports
        case 6: self = try reader.read(Self.expireImports)
        default: throw reader.unknown("retention change")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .choose(let user, let choice): writer.write(kind: 1, user, choice)
        case .exempt(let isExempt): writer.write(kind: 2, isExempt)
        case .expire(let expiry, let revision, let dueMs):
            writer.write(kind: 3, expiry, revision, dueMs)
        case .chooseUnder(let policy, let user, let choice):
            writer.write(kind: 4, policy, user, choice)
        case .indexImports: writer.write(kind: 5)
        case .expireImports(let sentUpToMs, let isOfFiles, let revision, let dueMs):
            writer.write(kind: 6, sentUpToMs, isOfFiles, revision, dueMs)
        }
    }
}

/// The end of all messages up to a seq, or of their files. A message that has nothing but files
/// ends with them.
package struct Expiry: Equatable, PortableRecord {
    package var upTo: EntrySequence
    /// The text stays.
    package var isOfFiles: Bool

    package init(upTo: EntrySequence, isOfFiles: Bool) {
        self.upTo = upTo
        self.isOfFiles = isOfFiles
    }

    package static var blank: Self { Self(upTo: 0, isOfFiles: false) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("upTo", &upTo)
        try coder.field("isOfFiles", &isOfFiles)
    }
}

extension UserID {
    /// Stands for the sender in entries that no user caused.
    package static let server = UserID(high: 0, low: 0)
}
