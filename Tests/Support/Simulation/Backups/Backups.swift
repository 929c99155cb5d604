import Backup
import Bytes
import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import NodeFeatures
import Session

/// An operator who makes one backup after another, to a sound disk of their own, and reads each
/// back. They dawdle, so that faults and reclaiming get between the steps, and turn to another node
/// when one fails.
// Confined to the thread that steps the scheduler.
final class Backups: @unchecked Sendable {
    /// A backup under way.
    // Confined to the thread that steps the scheduler.
    private final class Job: @unchecked Sendable {
        let repository: Repository
        let run: BackupRun
        /// The diary's notes before the rows were last asked for.
        var notes: [ClientMessageID: Note] = [:]
        /// The processes that pinned rows for it.
        var pins: [(member: SimulatedMember, life: UInt64)] = []

        init(_ repository: Repository) throws {
            (self.repository, run) = (repository, try BackupRun(repository))
        }
    }

    private unowned let world: SimulatedWorld
    private let disk = SimulatedFileSystem()
    private var job: Job?
    private var last: (name: BackupName, manifest: BackupManifest, entries: [Entry])?

    init(world: SimulatedWorld) { self.world = world }

    /// Nil between backups.
    var currentStep: String? { job.map { "a backup's request \($0.run.request ?? .end)" } }

    /// Begins backups for as long as faults strike.
    func start() {
        world.later(ms: 30_000 + world.around(ms: 60_000)) { [self] in
            guard world.isStormy else { return }
            if job == nil { begin() }
            start()
        }
    }

    func begin() {
        attempt {
            let repository = try Repository(
                DirectoryStore("/backups", files: disk), passphrase: nil, isWriting: true,
                random: SimulatedRandom(seed: world.options.seed))
            job = try Job(repository)
            ask(nil)
        }
    }

    func abandon() { job.take()?.repository.close() }

    private func attempt(_ body: () throws -> Void) {
        do {
            try body()
        } catch {
            abandon()
            // Faults may take its pin away any number of times.
            if "\(error)".contains("had to begin again") { return }
            world.verdict.fail(.backups, "a backup fails: \(error)")
        }
    }

    // MARK: Steps

    private func ask(_ usual: SimulatedMember?) {
        guard let job, let request = job.run.request else { return abandon() }
        guard let member = usual ?? world.pick(world.serving) else {
            return world.later(ms: 1_000) { [self] in ask(nil) }
        }
        if request == .begin { job.notes = world.diary.checker.notes }
        world.call(member, timeoutMs: 30_000) {
            $0.backups.backUp(request, answer: $1)
        } done: { [self] outcome in
            guard let bytes = outcome.value else {
                return world.later(ms: 1_000) { [self] in ask(nil) }
            }
            if request == .begin { job.pins.append((member, member.lives)) }
            attempt {
                try job.run.take(BackupAnswer(unpacking: bytes))
                if job.run.request == .end { try check(job) }
                dawdle(after: member, isPinned: job.run.fileBytesLeft == nil)
            }
        }
    }

    /// Only one node has the pinned rows, but any node gives files.
    private func dawdle(after member: SimulatedMember, isPinned: Bool) {
        guard world.isStormy else { return ask(member) }
        if world.options.faults.contains(.kill), world.isDrawn(100), member.isRunning {
            world.killAndRestart(member)
        }
        world.later(ms: world.around(ms: world.isDrawn(20) ? 15_000 : 200)) { [self] in
            ask(isPinned ? member : nil)
        }
    }

    // MARK: Reading back

    private func check(_ job: Job) throws {
        guard let name = job.run.name else { preconditionFailure("a complete backup has a name") }
        try job.repository.delete(Keeping.newest(2).surplus(of: job.repository.entries()))
        let manifest = try job.repository.manifest(name)
        // A single node's rot costs rows, and the backup says so.
        guard manifest.skipped.isEmpty else { return world.trace.note("backup \(name) skips rows") }
        let contents = try read(manifest, from: job.repository)
        let checker = BackupChecker(contents, named: "\(name)", verdict: world.verdict)
        checker.check(notesBefore: job.notes)
        checker.check(uploads: world.files.bytes)
        for room in world.diary.rooms {
            let log = contents.entries.filter { $0.conversation == room }
            world.diary.checker.saw(log, innerMs: nil, in: "backup \(name)")
        }
        if let last {
            let list = try job.repository.erasures(after: last.name, last.manifest).erasures
            try checker.check(list, since: last.entries)
        }
        last = (name, manifest, contents.entries)
        world.trace.note("backup \(name) is complete")
        world.marks.reach(.backupComplete)
        if job.pins.count > 1 { world.marks.reach(.backupBeganAgain) }
        if job.pins.contains(where: { $0.member.lives != $0.life || !$0.member.isRunning }) {
            world.marks.reach(.backupOutlivedNode)
        }
    }

    private func read(_ manifest: BackupManifest, from repository: Repository) throws
        -> BackupContents
    {
        var contents = BackupContents()
        for part in manifest.parts {
            try repository.visitRows(of: part) { keyspace, row in
                contents.marks.formUnion(PlatterLedger.marks(in: row.value))
                guard keyspace == .entries else { return }
                contents.entries.append(try StoredEntry(key: row.key, value: row.value).entry)
            }
        }
        for file in manifest.files {
            try repository.visitPieces(of: file) { contents.files[file.blob, default: []] += $0 }
        }
        if world.options.faults.contains(.readFails) {
            contents.excused = Set(manifest.lacking.map(\.blob))
        }
        return contents
    }
}
