import ChatModel

/// What verifying found of one backup.
package struct Verdict: Sendable {
    /// Which backup.
    package let name: BackupName
    /// Nil when that is damaged.
    package var manifest: BackupManifest?
    /// A sentence for each part, file or list that is missing or damaged.
    package var faults: [String] = []
    /// Whether all its own rows and files can be read. A lost list of erasures does not count.
    package var isReadable = false
}

/// A reading of every object in a place, once, however many backups share it. It changes nothing.
package struct Verification: Sendable {
    /// The backups, oldest first.
    package private(set) var verdicts: [Verdict] = []
    /// A sentence for each missing or damaged object of which a sound copy is left.
    package private(set) var spareFaults: [String] = []
    /// The objects that are there but damaged, and that no backup can use as they are.
    package private(set) var damaged: [String] = []
    /// Whether a new backup may mend one of the faults.
    package private(set) var isMendable = false
    /// The fault of each part and file that was read, by the name of its first object.
    private var known: [String: String?] = [:]

    /// `progress` is told the bytes of each object that was read.
    package init(of repository: Repository, progress: (Int) -> Void) throws {
        let names = try repository.backups()
        spareFaults = try repository.headerFaults()
        for name in names {
            verdicts.append(try verdict(on: name, in: repository, progress))
        }
        isMendable =
            !spareFaults.isEmpty
            || verdicts.last.map { $0.manifest != nil && !$0.isReadable } == true
        for (number, fault) in try repository.lostErasureLists(of: names) {
            guard let index = names.firstIndex(where: { $0.number >= number }) else { continue }
            verdicts[index].faults.append(fault)
            if try repository.epoch(at: number, in: names) == repository.owner()?.epoch {
                isMendable = true
            }
        }
    }

    /// Removes the ``damaged`` objects, so that the next backup writes them again. One that reads
    /// well by now stays. Returns how many were removed.
    package func discardDamaged(in repository: Repository) throws -> Int {
        var count = 0
        for name in damaged where try repository.fault(of: name) != nil {
            try repository.store.remove(name)
            count += 1
        }
        try repository.store.flush()
        return count
    }

    private mutating func verdict(
        on name: BackupName, in repository: Repository, _ progress: (Int) -> Void
    ) throws -> Verdict {
        var verdict = Verdict(name: name)
        if let fault = try Repository.fault({ verdict.manifest = try repository.manifest(name) }) {
            verdict.faults = [fault]
            try noteDamage(among: name.objects, in: repository)
        }
        guard let manifest = verdict.manifest else { return verdict }
        spareFaults += try repository.manifestFaults(of: name)
        for part in manifest.parts {
            verdict.faults += try check([BackupFormat.name(ofPart: part)], in: repository) {
                progress(try repository.visitRows(of: part) { _, _ in })
            }
        }
        for file in manifest.files {
            verdict.faults += try check(BackupFormat.pieces(of: file), in: repository) {
                try repository.visitPieces(of: file) { progress($0.count) }
            }
        }
        verdict.isReadable = verdict.faults.isEmpty
        return verdict
    }

    private mutating func check(
        _ objects: [String], in repository: Repository, _ read: () throws -> Void
    ) throws -> [String] {
        if known[objects[0]] == nil {
            let fault = try Repository.fault(read)
            known[objects[0]] = .some(fault)
            if fault != nil { try noteDamage(among: objects, in: repository) }
        }
        return known[objects[0]].flatMap(\.self).map { [$0] } ?? []
    }

    /// Tells the bad objects of something that cannot be read from the sound ones.
    private mutating func noteDamage(among objects: [String], in repository: Repository) throws {
        let bad = try objects.filter { try repository.fault(of: $0) != nil }
        damaged += try bad.filter { try repository.store.readOrEmpty($0) != nil }
    }
}
