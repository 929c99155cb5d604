package import Backup
import ChatEngine
import ChatMedia
package import ChatModel
import LSMTree
import Platform
import Session
import ShardStore
import Synchronization

/// Rows that a backup is copying, and the files that belong to them.
struct BackupPin: Sendable {
    /// A pin keeps replaced tables on the disk, with what was erased in them.
    static let idleMsMax: Milliseconds = 600_000
    static let countMax = 2

    let rows: Snapshot
    let records: [BlobRecord]
    var usedMs: Milliseconds
}

/// The node's side of a backup. It hands out rows and files, and knows nothing of where they go.
extension ChatNode {
    /// The file whose time is that of the last complete backup.
    package static let backupMark = "last-backup"

    /// Answers with the bytes of a ``BackupAnswer``.
    package func backUp(_ request: BackupRequest, answer: @escaping Answer<[UInt8]>) {
        let reply: Answer<BackupAnswer> = { answer($0.map { $0.encoded() }) }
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
            onUpkeepLane(.any, reply) { [self] _ in
                try seams.fileSystem.replace(
                    "\(configuration.directory)/\(Self.backupMark)", with: [])
                return .done
            }
        }
    }

    /// Whether a backup is of this cluster as it is now, not of another or from before a restore.
    package func isOrigin(_ origin: Origin) -> Bool {
        origin.key == formation.key && origin.epoch == formation.epoch
    }

    /// Shards are applied independently, so the rows may show a file whose record is still on its
    /// way. It was acknowledged before, so it is there behind a second barrier.
    private func pinRows(_ answer: @escaping Answer<BackupAnswer>) {
        let atMs = seams.clock.wallMilliseconds()
        let complete: Answer<(Snapshot, (records: [BlobRecord], unknown: [BlobID]))> =
            unlessRefused(answer) { [self] rows, files in
                onUpkeepLane(.all, answer) { [self] queries in
                    let records = try files.records + files.unknown.compactMap(queries.blob)
                    let id = seams.random.word() >> 1
                    backupPins.withLock { pins in
                        if pins.count == BackupPin.countMax {
                            pins[pins.min { $0.value.usedMs < $1.value.usedMs }?.key ?? 0] = nil
                        }
                        pins[id] = BackupPin(rows: rows, records: records, usedMs: monotonicMs)
                    }
                    let origin = Origin(
                        atMs: atMs, epoch: formation.epoch, key: formation.key,
                        names: formation.names, dataShards: formation.dataShards)
                    return .begun(pin: id, origin)
                }
            }
        onUpkeepLane(.all, complete) { ($0.view, try $0.livingBlobs()) }
    }

    private func withPin(
        _ id: UInt64, _ answer: @escaping Answer<BackupAnswer>,
        _ body: @escaping @Sendable (BackupPin) throws -> BackupAnswer
    ) {
        onUpkeepLane(.any, answer) { [self] _ in
            let pin = backupPins.withLock { pins in
                pins[id]?.usedMs = monotonicMs
                return pins[id]
            }
            return try pin.map(body) ?? .gone
        }
    }

    private func rows(
        of pin: BackupPin, _ id: UInt64, keyspace number: UInt8, from key: [UInt8]
    ) throws -> BackupAnswer {
        let keyspace = Keyspace(rawValue: number)
        guard KeySchema.all.contains(where: { $0.keyspace == keyspace }),
            key.count <= TreeOptions.keyBytesMax
        else { throw ServiceError(.invalidArgument, "keyspace or key: is none of this release") }
        let chunk = try pin.rows.rows(keyspace, from: key, to: [0xFF], bytesMax: 1 << 20)
        if chunk.isFinished, keyspace == KeySchema.all.last?.keyspace {
            backupPins.withLock { $0[id] = nil }
        }
        return .rows(chunk.packed, next: chunk.next)
    }

    /// What this node lacks comes from another. A file that no node has may just have been deleted.
    private func readPiece(
        of blob: BlobID, at offset: UInt64, _ answer: @escaping Answer<BackupAnswer>
    ) {
        let explain: @Sendable () -> Void = { [self] in
            onUpkeepLane(.all, answer) { try $0.blob(blob) == nil ? .gone : .lost }
        }
        read(.any, for: .node, orRefuse: answer) {
            try $0.blob(blob)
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

    func dropIdleBackupPins() {
        backupPins.withLock {
            $0 = $0.filter { monotonicMs < $0.value.usedMs + BackupPin.idleMsMax }
        }
    }
}
