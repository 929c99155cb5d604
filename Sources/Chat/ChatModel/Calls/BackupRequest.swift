package import Bytes

/// What a backup asks of a node.
///
/// Overview: docs/formats/between-nodes.md.
package enum BackupRequest: Equatable, Portable {
    /// Pins the rows, behind a read barrier on all shards.
    case begin
    /// The records of the files that belong to the pinned rows, from the `first` on.
    case records(pin: UInt64, first: UInt64)
    /// The next pinned rows. The pin ends with the last.
    case rows(pin: UInt64, keyspace: UInt8, from: [UInt8])
    /// The next bytes of a file.
    case piece(BlobID, offset: UInt64)
    /// A backup is complete, so the node renews the time of its file `last-backup`.
    case end
    /// The settings that a backup by hand follows.
    case terms
    /// What a place holds now, as the bytes of a `PlaceRecord`. A record without backups removes
    /// the place from the node's list.
    case note([UInt8])

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .begin
        case 2: self = try reader.read(Self.records)
        case 3: self = try reader.read(Self.rows)
        case 4: self = try reader.read(Self.piece)
        case 5: self = .end
        case 6: self = .terms
        case 7: self = try reader.read(Self.note)
        default: throw reader.unknown("backup request")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .begin: writer.write(kind: 1)
        case .records(let pin, let first): writer.write(kind: 2, pin, first)
        case .rows(let pin, let keyspace, let key): writer.write(kind: 3, pin, keyspace, key)
        case .piece(let blob, let offset): writer.write(kind: 4, blob, offset)
        case .end: writer.write(kind: 5)
        case .terms: writer.write(kind: 6)
        case .note(let record): writer.write(kind: 7, record)
        }
    }
}
