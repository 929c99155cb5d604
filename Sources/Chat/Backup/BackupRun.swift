import Bytes
import ChatEngine
package import ChatModel
import LSMTree
import Secrets

/// One backup, as a step function over a repository: ask a node ``request``, and give its answer to
/// ``take(_:)``, until there is no request.
///
///     begin ──▶ records of the files ──▶ rows ──▶ list of erasures ──▶ files ──▶ manifest ──▶ end
///
/// Nothing holds the deletion of files back meanwhile. A file that is gone was erased after the
/// rows were pinned, so the backup begins again with newer rows; it keeps what it has written, and
/// is soon through. Holding deletions back would have to reach all nodes, and survive their
/// restarts.
package final class BackupRun {
    private static let beginningsMax = 10

    /// What to ask next; nil when the backup is complete. A request may be repeated.
    package private(set) var request: BackupRequest? = .begin
    /// What it has so far; nil before the first answer.
    package private(set) var manifest: BackupManifest?
    /// Once it is complete.
    package private(set) var name: BackupName?
    /// Bytes that it has added to the repository.
    package private(set) var writtenBytes: UInt64 = 0
    /// Bytes of files that it has yet to copy; nil while it copies rows.
    package private(set) var fileBytesLeft: UInt64?

    /// The objects that the scrub found bad, and that the run has written anew.
    private(set) var rewritten: Set<String> = []

    private let repository: Repository
    private let scrub: Scrub?
    private let isTakingOver: Bool
    private let names: [BackupName]
    private var number: Int { (names.last?.number ?? 0) + 1 }
    /// A part that the line's last backup has too holds no new erasure.
    private var previousParts: Set<PartID> = []
    /// The line's lists of erasures that are lost. Each is replaced by a list of all erasures.
    private var lostLists: [Int] = []
    private var stored: Set<String>
    private var beginnings = 0
    private var records: [BlobRecord] = []
    private var erasures = Erasures()
    /// The rows of the part that is being filled.
    private var part = ByteWriter()
    /// The files that the repository lacks; the first is being copied.
    private var wanted: ArraySlice<BlobRecord> = []
    private var piece: [UInt8] = []
    private var digest = SHA256Stream()

    /// Looks at what the repository has. It must be open for writing.
    ///
    /// - Parameters:
    ///   - scrub: what it has found bad is written anew, as far as the node still has it.
    ///   - isTakingOver: the place may belong to another line of the same cluster's history.
    package init(_ repository: Repository, after scrub: Scrub? = nil, isTakingOver: Bool = false)
        throws
    {
        (self.repository, self.scrub, self.isTakingOver) = (repository, scrub, isTakingOver)
        names = try repository.backups()
        stored = Set(try repository.store.list("rows") + repository.store.list("files"))
        if let scrub { stored.subtract(scrub.bad.keys) }
    }

    /// Takes the answer to ``request``. After an error the run is over.
    package func take(_ answer: BackupAnswer) throws {
        switch (request, answer) {
        case (.begin, .begun(let pin, let origin)):
            try begin(origin)
            request = .records(pin: pin, first: 0)
        case (.records(let pin, _), .records(let more)):
            records += more
            request =
                more.isEmpty
                ? .rows(pin: pin, keyspace: Keyspace.entries.rawValue, from: [])
                : .records(pin: pin, first: UInt64(records.count))
        case (.rows(let pin, let number, _), .rows(let packed, let next)):
            try add(packed, of: Keyspace(rawValue: number), pin: pin, next: next)
        case (.rows(let pin, let number, let key), .salvaged(let packed, let next)):
            let keyspace = Keyspace(rawValue: number)
            skip(RowGap(keyspace: keyspace, lower: key, upper: next ?? RowGap.end))
            try add(packed, of: keyspace, pin: pin, next: next)
        case (.piece(_, let offset), .piece(let bytes)): try add(bytes, at: offset)
        case (.piece, .lost):
            manifest?.lacking += wanted.prefix(1)
            try endFile()
        case (_, .gone): request = .begin
        case (.end, .done): request = nil
        default: throw BackupError("the server's answer does not fit: use the same release")
        }
    }

    private func begin(_ origin: Origin) throws {
        beginnings += 1
        guard beginnings <= Self.beginningsMax else {
            throw BackupError("the backup had to begin again \(Self.beginningsMax) times")
        }
        try repository.admit(origin, isTakingOver: isTakingOver)
        lostLists = try (scrub?.lostLists ?? []).map(\.number)
            .filter { try repository.epoch(at: $0, in: names) == origin.epoch }
        let previous = try names.last { try repository.origin(of: $0)?.isOfLine(origin) == true }
        previousParts = Set(
            try previous.flatMap { lostLists.isEmpty ? try repository.manifest($0).parts : nil }
                ?? [])
        manifest = BackupManifest(origin)
        (records, erasures, part, fileBytesLeft) = ([], Erasures(), ByteWriter(), nil)
    }

    // MARK: Rows

    private func skip(_ gap: RowGap) {
        var gap = gap
        if let last = manifest?.skipped.last, last.keyspace == gap.keyspace, last.upper == gap.lower
        {
            gap.lower = last.lower
            manifest?.skipped.removeLast()
        }
        manifest?.skipped.append(gap)
    }

    private func add(_ packed: [UInt8], of keyspace: Keyspace, pin: UInt64, next: [UInt8]?) throws {
        try PackedRowReader.visit(packed) { row in
            for bytes in [row.key, row.value] {
                part.write(varint: UInt64(bytes.count))
                part.write(raw: bytes)
            }
            let isEnd = Checksum.xxh3(row.key) % BackupFormat.partRows == 0
            if isEnd || part.count >= BackupFormat.partBytesMax { try endPart(of: keyspace) }
        }
        if next == nil, part.count > 0 { try endPart(of: keyspace) }
        let following =
            next == nil ? KeySchema.all.map(\.keyspace).first { $0 > keyspace } : keyspace
        guard let following else { return try endRows() }
        request = .rows(pin: pin, keyspace: following.rawValue, from: next ?? [])
    }

    private func endPart(of keyspace: Keyspace) throws {
        let bytes = BackupFormat.encode(keyspace, packed: part.bytes)
        let id = repository.id(ofPart: bytes)
        if number > 1, !previousParts.contains(id) {
            try PackedRowReader.visit(part.bytes) {
                try erasures.note(keyspace, key: $0.key, value: $0.value)
            }
        }
        let name = BackupFormat.name(ofPart: id)
        if !stored.contains(name) { try write(name, bytes) }
        manifest?.parts.append(id)
        manifest?.rowBytes += UInt64(bytes.count)
        part.removeAll()
    }

    /// The list of erasures counts even if the backup fails later.
    private func endRows() throws {
        guard let manifest else { preconditionFailure("rows come after the beginning") }
        let origin = manifest.origin
        let list = ErasureList(
            atMs: origin.atMs, erasures: erasures, epoch: origin.epoch)
        // Skipped rows may hold the very erasures that a lost list had.
        for number in [number] + (manifest.skipped.isEmpty ? lostLists : []) {
            let name = BackupFormat.name(ofErasures: number)
            try write(name, list.encoded)
            rewritten.insert(name)
        }
        wanted = records.filter { !BackupFormat.pieces(of: $0).allSatisfy(stored.contains) }[...]
        fileBytesLeft = wanted.reduce(0) { $0 + $1.size }
        try beginFile()
    }

    // MARK: Files

    private func beginFile() throws {
        piece = []
        digest = SHA256Stream()
        guard let file = wanted.first else { return try finish() }
        request = .piece(file.blob, offset: 0)
    }

    /// A file's last piece is written only when the whole has the right hash.
    private func add(_ bytes: [UInt8], at offset: UInt64) throws {
        guard let file = wanted.first else { preconditionFailure("a piece is of a wanted file") }
        let end = offset + UInt64(bytes.count)
        piece += bytes
        digest.update(bytes)
        let isLast = end >= file.size
        let hash = isLast ? digest.finish() : nil
        guard isLast ? hash == file.contentHash : !bytes.isEmpty,
            piece.count <= BackupFormat.pieceBytes
        else { throw BackupError("the server sent other bytes for file \(file.blob)") }
        if isLast || piece.count == BackupFormat.pieceBytes {
            try write(BackupFormat.pieces(of: file)[Int(offset / BackupFormat.pieceBytes)], piece)
            piece = []
        }
        fileBytesLeft = fileBytesLeft.map { $0 - min($0, UInt64(bytes.count)) }
        if isLast { try endFile() } else { request = .piece(file.blob, offset: end) }
    }

    private func endFile() throws {
        wanted.removeFirst()
        try beginFile()
    }

    private func finish() throws {
        guard var manifest else { preconditionFailure("a backup ends after it began") }
        let lacking = Set(manifest.lacking.map(\.blob))
        manifest.files = records.filter { !lacking.contains($0.blob) }
        try repository.store.flush()
        let there = Set(try repository.store.list("rows") + repository.store.list("files"))
        if let missing = manifest.objects.first(where: { !there.contains($0) }) {
            throw BackupError("\(repository.place)/\(missing) was removed during the backup")
        }
        let name = BackupName(number: number, atMs: manifest.origin.atMs)
        for object in name.objects {
            try write(object, manifest.packed)
            try repository.store.flush()
        }
        (self.manifest, self.name, request) = (manifest, name, .end)
    }

    private func write(_ name: String, _ bytes: [UInt8]) throws {
        try repository.write(name, bytes)
        stored.insert(name)
        if scrub?.bad[name] != nil { rewritten.insert(name) }
        writtenBytes += UInt64(bytes.count)
    }
}
