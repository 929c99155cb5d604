import Bytes

/// What a backup asks of a node.
///
/// Layout: docs/formats/operator-calls.md.
package enum BackupRequest: Equatable, Sendable {
    /// Pins the rows, behind a read barrier on all shards.
    case begin
    /// The records of the files that belong to the pinned rows, from the `first` on.
    case records(pin: UInt64, first: UInt64)
    /// The next pinned rows. The pin ends with the last.
    case rows(pin: UInt64, keyspace: UInt8, from: [UInt8])
    /// The next bytes of a file.
    case piece(BlobID, offset: UInt64)
    /// A backup is complete.
    case end
    /// The settings that a backup by hand follows.
    case terms
    /// What a place holds now, as the bytes of a `PlaceRecord`.
    case note([UInt8])

    /// Throws ``DecodeError`` when the bytes are no request.
    package init(decoding bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { reader in
            switch try reader.readByte() {
            case 1: .begin
            case 2: .records(pin: try reader.readVarint(), first: try reader.readVarint())
            case 3:
                .rows(
                    pin: try reader.readVarint(), keyspace: try reader.readByte(),
                    from: try reader.readPrefixedBytes())
            case 4: .piece(try reader.readID(), offset: try reader.readVarint())
            case 5: .end
            case 6: .terms
            case 7: .note(try reader.readPrefixedBytes())
            default: throw DecodeError.invalid(offset: 0, what: "backup request")
            }
        }
    }

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .begin: writer.write(UInt8(1))
        case .records(let pin, let first):
            writer.write(UInt8(2))
            writer.write(varint: pin)
            writer.write(varint: first)
        case .rows(let pin, let keyspace, let key):
            writer.write(UInt8(3))
            writer.write(varint: pin)
            writer.write(keyspace)
            writer.write(prefixed: key)
        case .piece(let blob, let offset):
            writer.write(UInt8(4))
            writer.write(id: blob)
            writer.write(varint: offset)
        case .end: writer.write(UInt8(5))
        case .terms: writer.write(UInt8(6))
        case .note(let record):
            writer.write(UInt8(7))
            writer.write(prefixed: record)
        }
        return writer.bytes
    }
}
