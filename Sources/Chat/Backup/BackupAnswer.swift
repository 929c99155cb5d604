import Bytes
package import ChatModel

/// A node's answer to a ``BackupRequest``.
///
/// Layout: docs/formats/operator-calls.md.
package enum BackupAnswer: Equatable, Sendable {
    case begun(pin: UInt64, Origin)
    /// None at the end.
    case records([BlobRecord])
    /// Packed rows, and the key to go on from unless the keyspace is at its end.
    case rows([UInt8], next: [UInt8]?)
    case piece([UInt8])
    /// The pin has ended or the file was deleted: the backup must begin again.
    case gone
    /// No node can read the file.
    case lost
    case done
    case terms(BackupTerms)
    /// As `rows`, but a table is damaged there, so rows before the next key may be missing.
    case salvaged([UInt8], next: [UInt8]?)

    /// Throws ``DecodeError`` when the bytes are no answer.
    package init(decoding bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { reader in
            switch try reader.readByte() {
            case 1: .begun(pin: try reader.readVarint(), try Origin(from: &reader))
            case 2: .records(try reader.readRecords())
            case 3:
                .rows(
                    try reader.readPrefixedBytes(),
                    next: try reader.readFlag() ? try reader.readPrefixedBytes() : nil)
            case 4: .piece(try reader.readPrefixedBytes())
            case 5: .gone
            case 6: .lost
            case 7: .done
            case 8: .terms(try BackupTerms(from: &reader))
            case 9:
                .salvaged(
                    try reader.readPrefixedBytes(),
                    next: try reader.readFlag() ? try reader.readPrefixedBytes() : nil)
            default: throw DecodeError.invalid(offset: 0, what: "backup answer")
            }
        }
    }

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .begun(let pin, let origin):
            writer.write(UInt8(1))
            writer.write(varint: pin)
            origin.write(to: &writer)
        case .records(let records):
            writer.write(UInt8(2))
            writer.write(records: records)
        case .rows(let packed, let next), .salvaged(let packed, let next):
            if case .rows = self { writer.write(UInt8(3)) } else { writer.write(UInt8(9)) }
            writer.write(prefixed: packed)
            writer.write(flag: next != nil)
            if let next { writer.write(prefixed: next) }
        case .piece(let bytes):
            writer.write(UInt8(4))
            writer.write(prefixed: bytes)
        case .gone: writer.write(UInt8(5))
        case .lost: writer.write(UInt8(6))
        case .done: writer.write(UInt8(7))
        case .terms(let terms):
            writer.write(UInt8(8))
            terms.write(to: &writer)
        }
        return writer.bytes
    }
}
