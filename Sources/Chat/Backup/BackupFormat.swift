import Bytes
package import ChatModel
import LSMTree

/// Names and sizes of the objects that backups consist of.
///
/// Layout: docs/formats/backups.md.
package enum BackupFormat {
    static let magic = Array("MAGPIEBK".utf8)
    static let version: UInt8 = 1
    /// Equal copies: without the salt in them, nothing could be decrypted.
    static let headers = ["FORMAT", "FORMAT.copy", freshHeader]
    /// The copy that every backup writes anew.
    static let freshHeader = "copies/FORMAT"
    /// The names of the parts and pieces that the last backup found bad and could not mend.
    static let suspects = "DAMAGED"
    /// All that lies at the top of a place in a directory.
    package static let topNames = [
        "FORMAT", "FORMAT.copy", "LOCK", suspects, "backups", "copies", "erasures", "files", "rows",
    ]
    /// Above the manifest of ten million files.
    package static let objectBytesMax = 1 << 30
    static let pieceBytes: UInt64 = 8 << 20
    /// A part ends behind one key in so many, chosen by its hash. So rows that come or go move no
    /// end but their own part's, and the other parts are stored once for all backups.
    static let partRows: UInt64 = 2_048
    static let partBytesMax = 4 << 20

    static func name(ofPart id: PartID) -> String { spread("rows", Hex.encode(id.bytes)) }

    /// An empty file has one piece, too.
    static func pieces(of file: BlobRecord) -> [String] {
        (0...(max(file.size, 1) - 1) / pieceBytes).map { spread("files", "\(file.blob)-\($0)") }
    }

    static func name(ofErasures number: Int) -> String { "erasures/\(padded(number))" }

    static func padded(_ number: Int) -> String {
        String(repeating: "0", count: max(0, 6 - "\(number)".count)) + "\(number)"
    }

    private static func spread(_ folder: String, _ name: String) -> String {
        "\(folder)/\(name.prefix(2))/\(name)"
    }

    /// Consecutive rows of a keyspace, compressed.
    static func encode(_ keyspace: Keyspace, packed: [UInt8]) -> [UInt8] {
        var compressed = [UInt8](repeating: 0, count: packed.count + packed.count / 255 + 16)
        let count = packed.withUnsafeBytes { source in
            compressed.withUnsafeMutableBytes { LZ4.compress(source, into: $0) }
        }
        guard let count else { preconditionFailure("there is room for LZ4's worst case") }
        var writer = ByteWriter(capacity: count + 8)
        writer.write(keyspace.rawValue)
        writer.write(varint: UInt64(packed.count))
        writer.write(raw: compressed.prefix(count))
        return writer.bytes
    }

    static func decode(part bytes: [UInt8]) throws -> (keyspace: Keyspace, packed: [UInt8]) {
        try ByteReader.readAll(bytes) { reader in
            let keyspace = Keyspace(rawValue: try reader.readByte())
            var packed = [UInt8](repeating: 0, count: try reader.readCount(max: 16 * partBytesMax))
            let source = try reader.readRaw(reader.remaining)
            guard packed.withUnsafeMutableBytes({ LZ4.decompress(source, into: $0) }) else {
                throw DecodeError.invalid(offset: 1, what: "compressed rows")
            }
            return (keyspace, packed)
        }
    }
}

/// Names the kind of ``PartID``.
package enum PartKind {}
/// A keyed hash of a part's rows.
package typealias PartID = Identifier<PartKind>

/// A backup's name, as `000012-2026-01-31T03.00.00Z`. The number orders them: clocks go wrong.
package struct BackupName: Comparable, Hashable, Sendable, CustomStringConvertible {
    /// Counts the backups of one place, from 1.
    package let number: Int
    /// The whole name.
    package let description: String

    package init(number: Int, atMs: Milliseconds) {
        self.number = number
        description =
            BackupFormat.padded(number) + "-" + UTCTime(ms: atMs).iso.map { $0 == ":" ? "." : $0 }
    }

    init?(_ name: some StringProtocol) {
        guard name.hasSuffix("Z"), let number = Int32(name.prefix { $0 != "-" }) else { return nil }
        (self.number, description) = (Int(number), String(name))
    }

    /// The date of the backup in UTC, as `2026-01-31`.
    package var day: Substring { time.prefix { $0 != "T" } }

    /// Whether the backup was made before a time, by the clock of its node.
    package func isBefore(_ ms: Milliseconds) -> Bool { time < Self(number: 0, atMs: ms).time }

    private var time: Substring { description.drop { $0 != "-" }.dropFirst() }

    var object: String { "backups/\(self)" }
    /// The second copy of the manifest.
    var copy: String { "copies/\(self)" }
    var objects: [String] { [object, copy] }

    /// The older is lower.
    package static func < (one: Self, other: Self) -> Bool { one.number < other.number }
}
