import Bytes
import ChatEngine
package import ChatModel
package import LSMTree
import Secrets

/// What restoring and verifying read. Damage is a ``BackupError`` of kind `damaged`.
extension Repository {
    /// Visits the rows of a part, and returns their bytes as they are stored.
    @discardableResult
    package func visitRows(
        of part: PartID, _ body: (Keyspace, PackedRow) throws -> Void
    ) throws -> Int {
        let (rows, size) = try read(BackupFormat.name(ofPart: part)) { bytes in
            let rows = try BackupFormat.decode(part: bytes)
            guard KeySchema.all.contains(where: { $0.keyspace == rows.keyspace }) else {
                throw DecodeError.invalid(offset: 0, what: "keyspace")
            }
            return (rows, bytes.count)
        }
        try PackedRowReader.visit(rows.packed) { try body(rows.keyspace, $0) }
        return size
    }

    /// Visits the pieces of a file. Only at the end is it known that they were the right ones.
    package func visitPieces(of file: BlobRecord, _ body: ([UInt8]) throws -> Void) throws {
        var digest = SHA256Stream()
        for name in BackupFormat.pieces(of: file) {
            let bytes = try read(name) { $0 }
            digest.update(bytes)
            try body(bytes)
        }
        guard digest.finish() == file.contentHash else {
            throw BackupError("file \(file.blob) in \(place) has other bytes", .damaged)
        }
    }
}

extension PackedRowReader {
    static func visit(_ packed: [UInt8], _ body: (PackedRow) throws -> Void) throws {
        try packed.withUnsafeBytes { raw in
            var reader = PackedRowReader(raw)
            while let row = try reader.next() { try body(row) }
        }
    }
}
