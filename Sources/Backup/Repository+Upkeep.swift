import ChatEngine
import ChatModel

/// What verifying found of one backup.
package struct Verdict: Sendable {
    /// Which backup.
    package let name: BackupName
    /// Nil when that is damaged.
    package var manifest: BackupManifest?
    /// A sentence for each part, file or list that is missing or damaged.
    package var faults: [String] = []
}

/// Verifying backups, and deleting old ones.
extension Repository {
    /// Reads every object once, however many backups share it.
    ///
    /// - Parameters:
    ///   - isDiscarding: damaged objects are removed, so that the next backup writes them again.
    ///   - progress: told the bytes of each object that was read.
    package func verify(isDiscarding: Bool, progress: (Int) -> Void) throws -> [Verdict] {
        var known: [String: String?] = [:]
        func fault(in objects: [String], _ check: () throws -> Void) throws -> [String] {
            if known[objects[0]] == nil {
                do {
                    try check()
                    known[objects[0]] = .some(nil)
                } catch let error as BackupError where error.kind == .damaged {
                    known[objects[0]] = error.description
                    if isDiscarding { try objects.forEach(store.remove) }
                }
            }
            return known[objects[0]].flatMap(\.self).map { [$0] } ?? []
        }
        let names = try backups()
        return try names.map { name in
            var (verdict, manifest) = (Verdict(name: name), BackupManifest?.none)
            verdict.faults = try fault(in: [name.object]) { manifest = try self.manifest(name) }
            verdict.manifest = manifest
            for part in manifest?.parts ?? [] {
                verdict.faults += try fault(in: [BackupFormat.name(ofPart: part)]) {
                    progress(try visitRows(of: part) { _, _ in })
                }
            }
            for file in manifest?.files ?? [] {
                verdict.faults += try fault(in: BackupFormat.pieces(of: file)) {
                    try visitPieces(of: file) { progress($0.count) }
                }
            }
            guard name != names.first else { return verdict }
            verdict.faults += try fault(in: [BackupFormat.name(ofErasures: name.number)]) {
                var erasures = Erasures()
                _ = try readErasures(name.number, into: &erasures)
            }
            return verdict
        }
    }

    /// Deletes all but the newest backups, and every object that none of those needs. Manifests go
    /// first, so that a crash leaves no backup that lacks objects.
    package func prune(keeping count: Int) throws {
        let all = try backups()
        let kept = all.suffix(count)
        for name in all.dropLast(count) { try store.remove(name.object) }
        try store.flush()
        var needed = Set<String>()
        for name in kept {
            do {
                needed.formUnion(try manifest(name).objects)
            } catch let error as BackupError where error.kind == .damaged {
                // It may be readable again tomorrow, and nobody knows what it needs.
                return
            }
        }
        for name in try store.list("rows") + store.list("files") where !needed.contains(name) {
            try store.remove(name)
        }
        for number in try erasureLists() where number <= kept.first?.number ?? 0 {
            try store.remove(BackupFormat.name(ofErasures: number))
        }
        try store.flush()
    }
}
