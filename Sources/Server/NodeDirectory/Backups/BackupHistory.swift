import Backup
import ChatEngine
import ChatModel
import LSMTree

/// What the other backups of its line of history know about one that is restored. Backups share
/// the parts that have not changed, so only the others are read. Everything blocks.
struct BackupHistory {
    private let name: BackupName
    private let manifest: BackupManifest
    private let repository: Repository
    /// Newest first.
    private let line: [BackupName]

    init(of name: BackupName, _ manifest: BackupManifest, in repository: Repository) throws {
        (self.name, self.manifest, self.repository) = (name, manifest, repository)
        line = try repository.backups(inLineOf: manifest.origin).reversed()
    }

    /// What later backups found erased.
    func erasures() throws -> LaterErasures { try repository.erasures(after: name, manifest) }

    /// What is closed in the newest later backup that lacks no rows, since a row that is absent
    /// means something. Nil without such a backup.
    func closures(in rows: OfflineRows) throws -> (closures: Closures, knownUntilMs: Milliseconds)?
    {
        let (own, older) = (Set(manifest.parts), rows.queries.view)
        for other in line where other > name {
            let later = try repository.manifest(other)
            guard later.skipped.isEmpty else { continue }
            var closures = Closures()
            let kept = Set(later.parts)
            for part in manifest.parts where !kept.contains(part) {
                _ = try visit(part) { closures.expect($0, key: $1.key) }
            }
            let isWhole = try later.parts.allSatisfy { part in
                try own.contains(part)
                    || visit(part) {
                        try closures.note($0, key: $1.key, value: $1.value, older: older)
                    }
            }
            if isWhole { return (closures, later.origin.atMs) }
        }
        return nil
    }

    /// For the messages and files that are erased in `rows`: the last backups that have them,
    /// newest first, and of how many each is the last.
    func lastCopies(ofErasedIn rows: OfflineRows) throws -> [(name: BackupName, count: Int)] {
        var erasures = Erasures()
        try rows.noteErasures(in: &erasures)
        if erasures == Erasures() { return [] }
        var (seen, found) = (Set(manifest.parts), Set<UInt64>())
        var copies: [(name: BackupName, count: Int)] = []
        for other in line where other < name {
            let before = found.count
            for part in try repository.manifest(other).parts where seen.insert(part).inserted {
                _ = try visit(part) { keyspace, row in
                    guard keyspace == .entries else { return }
                    let entry = try StoredEntry(key: row.key, value: row.value).entry
                    if erasures.wouldChange(entry) { found.insert(Erasures.fingerprint(entry)) }
                }
            }
            if found.count > before { copies.append((other, found.count - before)) }
        }
        return copies
    }

    /// False if the part is damaged.
    private func visit(_ part: PartID, _ body: (Keyspace, PackedRow) throws -> Void) throws -> Bool
    {
        do {
            try repository.visitRows(of: part, body)
            return true
        } catch let error as BackupError where error.kind == .damaged {
            return false
        }
    }
}
