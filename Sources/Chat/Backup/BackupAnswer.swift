package import Bytes
package import ChatModel

/// A node's answer to a ``BackupRequest``.
///
/// Overview: docs/formats/between-nodes.md.
package enum BackupAnswer: Equatable, Portable {
    case begun(pin: UInt64, Origin)
    /// None at the end.
    case records([BlobRecord])
    /// Packed rows, and the key to go on from unless the keyspace is at its end.
    case rows([UInt8], next: [UInt8]?)
    /// At most 1 MiB.
    case piece([UInt8])
    /// The pin has ended or the file was deleted: the backup must begin again.
    case gone
    /// No node can read the file.
    case lost
    case done
    case terms(BackupTerms)
    /// As `rows`, but a table is damaged there, so rows before the next key may be missing.
    case salvaged([UInt8], next: [UInt8]?)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.begun)
        case 2:
            let records: [BlobRecord] = try reader.read()
            guard records.areOfPossibleSize else { throw .invalid(offset: 1, what: "file size") }
            self = .records(records)
        case 3: self = try reader.read(Self.rows)
        case 4: self = try reader.read(Self.piece)
        case 5: self = .gone
        case 6: self = .lost
        case 7: self = .done
        case 8: self = try reader.read(Self.terms)
        case 9: self = try reader.read(Self.salvaged)
        default: throw reader.unknown("backup answer")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .begun(let pin, let origin): writer.write(kind: 1, pin, origin)
        case .records(let records): writer.write(kind: 2, records)
        case .rows(let packed, let next): writer.write(kind: 3, packed, next)
        case .piece(let bytes): writer.write(kind: 4, bytes)
        case .gone: writer.write(kind: 5)
        case .lost: writer.write(kind: 6)
        case .done: writer.write(kind: 7)
        case .terms(let terms): writer.write(kind: 8, terms)
        case .salvaged(let packed, let next): writer.write(kind: 9, packed, next)
        }
    }
}
