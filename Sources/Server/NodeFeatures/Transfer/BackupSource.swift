package import Backup
import Bytes
import ChatEngine
package import ChatMedia
package import ChatModel
import LSMTree
package import NodeCore
package import NodeDirectory
package import Platform
import Routing
import ShardStore
import Synchronization
import WireProtocol

/// The node's side of a backup. It hands out rows and files, and knows nothing of where they go.
package final class BackupSource: Feature {
    /// Rows that a backup is copying, and the files that belong to them.
    private struct Pin: Sendable {
        /// A pin keeps replaced tables on the disk, with what was erased in them.
        static let idleMsMax: Milliseconds = 600_000
        static let countMax = 2

        /// It keeps the snapshots of remote shards at their sources.
        let read: Read
        let rows: Salvage
        let records: [BlobRecord]
        var usedMs: Milliseconds
    }

    /// The file whose time is that of the last complete backup.
    package static let mark = "last-backup"

    /// The places that this node was backed up to.
    package let places: PlaceLedger

    private let shards: Shards
    private let media: MediaKeeper
    private let formation: Formation
    private let directory: String
    private let files: any FileSystem
    private let random: any RandomSource
    private let pinned = Mutex<[UInt64: Pin]>([:])
    /// The files of the last backup that met damage among their records. It is kept because the pin
    /// ends before the files are read, and finding the damage again would read a table each time.
    private let salvagedRecords = Mutex<[BlobID: BlobRecord]>([:])
    private let settings = Mutex(BackupTerms())

    package init(
        shards: Shards, media: MediaKeeper, formation: Formation, directory: String,
        files: any FileSystem, random: any RandomSource
    ) {
        self.shards = shards
        self.media = media
        self.formation = formation
        self.directory = directory
        self.files = files
        self.random = random
        places = PlaceLedger(in: directory, files: files)
    }

    /// The server's settings, which the program states once, with the node's origin as of now.
    package var terms: BackupTerms {
        get {
            var terms = settings.withLock { $0 }
            terms.origin = origin
            return terms
        }
        set { settings.withLock { $0 = newValue } }
    }

    private var origin: Origin {
        Origin(
            atMs: shards.wallMs, epoch: formation.epoch, key: formation.key, names: formation.names,
            dataShards: formation.dataShards)
    }

    /// Handles the calls of `magpie backup`.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(TransferCalls.backUp) { [self] in backUp($0.input, answer: $1) }
    }

    /// Answers with the bytes of a ``BackupAnswer``.
    package func backUp(_ request: BackupRequest, answer: @escaping Answer<[UInt8]>) {
        let reply: Answer<BackupAnswer> = { answer($0.map { $0.packed }) }
        switch request {
        case .begin: pinRows(reply)
        case .records(let pin, let first):
            withPin(pin, reply) {
                .records(Array($0.records.dropFirst(Int(clamping: first)).prefix(8_192)))
            }
        case .rows(let pin, let number, let key):
            withPin(pin, reply) { [self] in try rows(of: $0, pin, keyspace: number, from: key) }
        case .piece(let blob, let offset): readPiece(of: blob, at: offset, reply)
        case .end:
            shards.onUpkeepLane(.any, reply) { [self] _ in
                try files.replace(
                    "\(directory)/\(Self.mark)", with: [])
                return .done
            }
        case .terms: shards.later { [self] in reply(.success(.terms(terms))) }
        case .note(let bytes):
            shards.onUpkeepLane(.any, reply) { [self] _ in
                guard let record = try? PlaceRecord(decoding: bytes) else {
                    throw ServiceError.invalid("body", "is no record of a place")
                }
                guard
                    record.span != nil
                        || places.records.contains(where: { $0.place == record.place })
                else { throw ServiceError(.notFound, "the server knows no place \(record.place)") }
                if let newest = record.span?.upperBound,
                    record.place == PlaceRecord.place(of: terms.nightlyPlace)
                {
                    // Without this note, the operator is asked about the backup.
                    try? places.note(made: newest)
                }
                try places.note(record)
                return .done
            }
        }
    }

    /// Whether a backup is of this cluster as it is now, not of another or from before a restore.
    package func isOrigin(_ other: Origin) -> Bool { origin.isOfLine(other) }

    /// Shards are applied independently, so the rows may show a file whose record is still on its
    /// way. It was acknowledged before, so it is there behind a second barrier.
    private func pinRows(_ answer: @escaping Answer<BackupAnswer>) {
        let origin = origin
        let complete: Answer<(Read, Salvage, (records: [BlobRecord], unknown: [BlobID]))> =
            unlessRefused(answer) { [self] read, rows, files in
                shards.onUpkeepLane(.all, answer) { [self] queries in
                    try queries.prefetch(files.unknown, queries.blobs.blob)
                    let late = try files.unknown.compactMap { blob in
                        try Self.unlessCorrupt { try queries.blobs.blob(blob) }
                    }
                    let records = files.records + late
                    let id = random.word() >> 1
                    pinned.withLock { pins in
                        if pins.count == Pin.countMax {
                            pins[pins.min { $0.value.usedMs < $1.value.usedMs }?.key ?? 0] = nil
                        }
                        pins[id] = Pin(
                            read: read, rows: rows, records: records, usedMs: shards.monotonicMs)
                    }
                    return .begun(pin: id, origin)
                }
            }
        shards.run(.all, on: shards.upkeepLane, complete) { [self] read in
            let queries = try shards.queries(read)
            try queries.prefetchMedia()
            if let shard = read.rows.remote?.silent.min() {
                throw ServiceError(
                    .unavailable,
                    "no node of shard \(shard) answers: a backup needs all, so start them"
                )
            }
            // A parent's snapshot may have come since the barrier, ahead of its child's.
            for split in queries.shards.splits where split.isFinished {
                if try Self.unlessCorrupt({ try queries.feeds.turn(of: UInt16(split.child)) }) == 0
                {
                    throw ServiceError(
                        .unavailable,
                        "this node still fetches shard \(split.child): try again in a moment")
                }
            }
            let rows = Salvage(queries.view.snapshot)
            if let files = try Self.unlessCorrupt({ try queries.blobs.livingBlobs() }) {
                read.rows.remote?.forgetRows()
                return (read, rows, files)
            }
            guard read.rows.remote == nil else {
                throw ServiceError(
                    .unavailable, "a table is damaged here: back up from another node")
            }
            let files = try ChatQueries(SalvagedRows(rows)).blobs.livingBlobs()
            let records = Dictionary(files.records.map { ($0.blob, $0) }) { $1 }
            salvagedRecords.withLock { $0 = records }
            return (read, rows, files)
        }
    }

    /// Returns nil when a read needs a damaged table.
    private static func unlessCorrupt<Value>(_ read: () throws -> Value?) throws -> Value? {
        do {
            return try read()
        } catch TreeError.corrupt {
            return nil
        }
    }

    /// A file's record, which may lie in a sound block of a table in quarantine.
    private func record(of blob: BlobID, _ queries: Queries) throws -> BlobRecord? {
        do {
            return try queries.blobs.blob(blob)
        } catch TreeError.corrupt {
            return salvagedRecords.withLock { $0[blob] }
        }
    }

    private func withPin(
        _ id: UInt64, _ answer: @escaping Answer<BackupAnswer>,
        _ body: @escaping @Sendable (Pin) throws -> BackupAnswer
    ) {
        let begin: @Sendable () -> Void = { [self] in
            let pin = pinned.withLock { pins in
                pins[id]?.usedMs = shards.monotonicMs
                return pins[id]
            }
            guard let pin else { return answer(.success(.gone)) }
            // A source that has lost its snapshot makes the backup begin again.
            let orGone: Answer<BackupAnswer> = {
                answer($0 == .failure(.slotMoved) ? .success(.gone) : $0)
            }
            QueryRun(
                shards: shards, asker: .node, lane: shards.upkeepLane, answer: orGone,
                query: { _ in try body(pin) }, mayRestart: false
            ).step(pin.read)
        }
        if !shards.upkeepLane(begin) { shards.refuse(answer, .overloaded) }
    }

    private func rows(
        of pin: Pin, _ id: UInt64, keyspace number: UInt8, from key: [UInt8]
    ) throws -> BackupAnswer {
        let keyspace = Keyspace(rawValue: number)
        guard KeySchema.all.contains(where: { $0.keyspace == keyspace }),
            key.count <= TreeOptions.keyBytesMax
        else { throw ServiceError(.invalidArgument, "keyspace or key: is none of this release") }
        let piece = pin.read.rows.pieces(of: keyspace, from: key, to: [0xFF]).first
        if case (let keys, let shard?)? = piece {
            let chunk = try pin.read.rows.chunk(of: keyspace, keys, in: shard)
            return .rows(chunk.packed, next: chunk.next)
        }
        let end = piece?.keys.upper ?? [0xFF]
        let chunk = try pin.rows.rows(keyspace, from: key, to: end, bytesMax: 1 << 20)
        let next = chunk.next ?? (end == [0xFF] ? nil : end)
        if next == nil, keyspace == KeySchema.all.last?.keyspace {
            pinned.withLock { $0[id] = nil }
        }
        return chunk.isDamaged
            ? .salvaged(chunk.packed, next: next) : .rows(chunk.packed, next: next)
    }

    /// What this node lacks comes from another. A file that no node has may just have been deleted.
    private func readPiece(
        of blob: BlobID, at offset: UInt64, _ answer: @escaping Answer<BackupAnswer>
    ) {
        let explain: @Sendable () -> Void = { [self] in
            shards.onUpkeepLane(.all, answer) { [self] in
                try record(of: blob, $0) == nil ? .gone : .lost
            }
        }
        shards.read(.any, for: .node, orRefuse: answer) { [self] in
            try record(of: blob, $0)
        } then: { [self] record in
            guard let record else { return answer(.success(.gone)) }
            let start = min(offset, record.size)
            if start == record.size { return answer(.success(.piece([]))) }
            media.read(record, start..<min(start + (1 << 20), record.size)) { result in
                if result == .failure(MediaKeeper.damaged) { return explain() }
                answer(result.map(BackupAnswer.piece))
            }
        }
    }

    /// Releases the rows of backups that have stopped asking.
    package func dropIdlePins() {
        pinned.withLock {
            $0 = $0.filter { shards.monotonicMs < $0.value.usedMs + Pin.idleMsMax }
        }
    }

    /// Releases all rows, before the tree closes.
    package func dropAllPins() { pinned.withLock { $0 = [:] } }
}

extension NodeConfiguration {
    /// So much of the data's disk a backup leaves free. The node takes messages with that much,
    /// even while its ballast is not written.
    package var backupReserveBytes: UInt64 {
        let (soft, ballast) = (diskPolicy.softBytes, diskPolicy.ballastBytesMax)
        return max(BackupTerms().reserveBytes, soft + max(soft, ballast))
    }
}
