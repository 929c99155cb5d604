package import Bytes

/// A ``Command`` about the retention of one conversation.
package enum RetentionChange: Equatable, Sendable {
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

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .choose(by: try reader.readID(), try Retention(from: &reader))
        case 2: self = .exempt(try reader.readFlag())
        case 3:
            self = .expire(
                try Expiry(from: &reader), revision: try reader.readVarint(),
                dueMs: try reader.readVarint())
        case 4:
            self = .chooseUnder(
                try RetentionPolicy(from: &reader), by: try reader.readID(),
                try Retention(from: &reader))
        case 5: self = .indexImports
        case 6:
            self = .expireImports(
                sentUpToMs: try reader.readVarint(), isOfFiles: try reader.readFlag(),
                revision: try reader.readVarint(), dueMs: try reader.readVarint())
        default: throw .invalid(offset: reader.offset - 1, what: "retention change")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .choose(let user, let choice):
            writer.write(UInt8(1))
            writer.write(id: user)
            choice.write(to: &writer)
        case .exempt(let isExempt):
            writer.write(UInt8(2))
            writer.write(flag: isExempt)
        case .expire(let expiry, let revision, let dueMs):
            writer.write(UInt8(3))
            expiry.write(to: &writer)
            writer.write(varint: revision)
            writer.write(varint: dueMs)
        case .chooseUnder(let policy, let user, let choice):
            writer.write(UInt8(4))
            policy.write(to: &writer)
            writer.write(id: user)
            choice.write(to: &writer)
        case .indexImports: writer.write(UInt8(5))
        case .expireImports(let sentUpToMs, let isOfFiles, let revision, let dueMs):
            writer.write(UInt8(6))
            writer.write(varint: sentUpToMs)
            writer.write(flag: isOfFiles)
            writer.write(varint: revision)
            writer.write(varint: dueMs)
        }
    }
}

/// The end of all messages up to a seq, or of their files. A message that has nothing but files
/// ends with them.
package struct Expiry: Equatable, Sendable {
    /// The last seq.
    package var upTo: EntrySequence
    /// The text stays.
    package var isOfFiles: Bool

    package init(upTo: EntrySequence, isOfFiles: Bool) {
        self.upTo = upTo
        self.isOfFiles = isOfFiles
    }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(upTo: try reader.readVarint(), isOfFiles: try reader.readFlag())
    }

    /// Appends its bytes, in commands and entries alike.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: upTo)
        writer.write(flag: isOfFiles)
    }
}

extension UserID {
    /// Stands for the sender in entries that no user caused.
    package static let server = UserID(high: 0, low: 0)
}
