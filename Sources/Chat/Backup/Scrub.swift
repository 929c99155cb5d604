import Bytes

/// The rereading of old objects that comes before each backup, as a step function: call ``step()``
/// until it returns nil, let a ``BackupRun`` replace what is ``bad``, then call ``finish(after:)``.
///
/// Headers, manifests and lists of erasures are reread each time. Rows and files fall into seven
/// shares by their names; each backup rereads the share that is due by its number, and further ones
/// while it has read little. What stays damaged is noted in the place, and reread each time.
package final class Scrub {
    /// Every object is reread within so many backups.
    package static let shares = 7
    /// A backup rereads at least so many bytes, so small places are reread whole each time.
    package static let bytesMin: UInt64 = 256 << 20

    /// What the scrub found, once the backup has mended what it could.
    package struct Outcome: Equatable, Sendable {
        /// A sentence for each object that was missing or damaged, and is whole again.
        package var mended: [String] = []
        /// A sentence for each object that stays so.
        package var faults: [String] = []
        /// The backups that suffer from those.
        package var harmed: [BackupName] = []
    }

    /// The parts and pieces that are missing or damaged, each with its sentence.
    private(set) var bad: [String: String] = [:]
    /// The lists of erasures that are missing or damaged.
    let lostLists: [(number: Int, fault: String)]

    private let repository: Repository
    private let bytesMin: UInt64
    private var mended: [String]
    /// The objects to reread: first those that must be, then the other shares.
    private var queue: ArraySlice<String> = []
    private var dueCount = 0
    private var readBytes: UInt64 = 0

    /// Reads the manifests, and mends all that has a sound copy. The repository must be open for
    /// writing.
    package init(_ repository: Repository, bytesMin: UInt64 = Scrub.bytesMin) throws {
        (self.repository, self.bytesMin) = (repository, bytesMin)
        let names = try repository.backups()
        mended = try repository.mendHeaders()
        var needed = Set<String>()
        for name in names {
            let fault = try Repository.fault {
                needed.formUnion(try repository.manifest(name).objects)
            }
            guard fault == nil else { continue }
            mended += try repository.mendManifest(name)
        }
        lostLists = try repository.lostErasureLists(of: names)
        let stored = Set(try repository.store.list("rows") + repository.store.list("files"))
        for name in needed.subtracting(stored) {
            bad[name] = "\(repository.place)/\(name) is missing"
        }
        let (suspects, turn) = (try repository.suspects(), (names.last?.number ?? 0) % Self.shares)
        var turns = [[String]](repeating: [], count: Self.shares)
        for name in needed.intersection(stored).sorted() {
            let share = Int(Checksum.xxh3(Array(name.utf8)) % UInt64(Self.shares))
            turns[suspects.contains(name) ? 0 : (share + Self.shares - turn) % Self.shares]
                .append(name)
        }
        (queue, dueCount) = (turns.flatMap(\.self)[...], turns[0].count)
    }

    /// Rereads one object and returns its size; nil when there is no more to reread.
    package func step() throws -> Int? {
        guard queue.startIndex < dueCount || readBytes < bytesMin, let name = queue.popFirst()
        else { return nil }
        var size = 0
        bad[name] = try Repository.fault { size = try repository.read(name, \.count) }
        readBytes += UInt64(size)
        return size
    }

    /// Says what is left of the damage once a run is complete and old backups are deleted.
    package func finish(after run: BackupRun) throws -> Outcome {
        var outcome = Outcome(mended: mended)
        let faults = bad.merging(lostLists.map { (BackupFormat.name(ofErasures: $0), $1) }) { $1 }
        outcome.mended += faults.filter { run.rewritten.contains($0.key) }.values.sorted()
        var left: [String: String] = [:]
        let names = try repository.backups()
        for name in names {
            var found: [String: String] = [:]
            if try !bad.isEmpty || repository.origin(of: name) == nil {
                var objects: [String] = []
                found[name.object] = try Repository.fault {
                    objects = try repository.manifest(name).objects
                }
                for object in objects { found[object] = bad[object] }
            }
            // A list serves the backups before it.
            for (number, fault) in lostLists
            where try number > name.number
                && repository.epoch(at: number, in: names) == repository.origin(of: name)?.epoch
            {
                found[BackupFormat.name(ofErasures: number)] = fault
            }
            found = found.filter { !run.rewritten.contains($0.key) }
            if !found.isEmpty { outcome.harmed.append(name) }
            left.merge(found) { $1 }
        }
        outcome.faults = left.values.sorted()
        try repository.note(suspects: Set(left.keys).intersection(bad.keys))
        return outcome
    }
}

/// The object `DAMAGED`. It is only a hint, so it counts as empty when it is damaged itself.
extension Repository {
    fileprivate func suspects() throws -> Set<String> {
        var names: [Substring] = []
        _ = try Self.fault {
            names = try read(BackupFormat.suspects) { String(decoding: $0, as: UTF8.self) }
                .split(separator: "\n")
        }
        return Set(names.map(String.init))
    }

    fileprivate func note(suspects names: Set<String>) throws {
        if names.isEmpty {
            try store.remove(BackupFormat.suspects)
        } else {
            try write(BackupFormat.suspects, Array(names.sorted().joined(separator: "\n").utf8))
        }
        try store.flush()
    }
}
