import Bytes
package import ChatEngine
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

    /// What later backups have found erased, and the time up to which that is all. Each backup's
    /// list holds what it found since the one before, so a list that is lost ends that time.
    package func erasures(after name: BackupName, _ manifest: BackupManifest) throws
        -> (erasures: Erasures, knownUntilMs: Milliseconds)
    {
        var (erasures, untilMs, next) = (Erasures(), manifest.origin.atMs, name.number + 1)
        for number in try erasureLists() where number > name.number {
            do {
                let atMs = try readErasures(number, into: &erasures)
                if number == next { (untilMs, next) = (atMs, next + 1) }
            } catch let error as BackupError where error.kind == .damaged {
                continue
            }
        }
        return (erasures, untilMs)
    }

    func erasureLists() throws -> [Int] {
        try store.list("erasures").compactMap { Int($0.dropFirst("erasures/".count)) }.sorted()
    }

    /// Returns the time of the list.
    func readErasures(_ number: Int, into erasures: inout Erasures) throws -> Milliseconds {
        try read(BackupFormat.name(ofErasures: number)) { bytes in
            try ByteReader.readAll(bytes) { reader in
                let atMs = try reader.readVarint()
                try erasures.add(from: &reader)
                return atMs
            }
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
