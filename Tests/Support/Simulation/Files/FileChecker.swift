import BlobStore
import Bytes
import ChatEngine
import ChatMedia
import ChatModel
import ChatNode
import ClusterControl
import LSMTree
import NodeCore
import Session
import ShardStore

/// I10 and I11 for files: one that a message shows is returned intact, and in the end it is on
/// its holders alone, while no byte of any other is on any disk.
// Confined to the thread that steps the scheduler.
final class FileChecker: @unchecked Sendable {
    /// The bytes of a file. Unless it is empty they begin with the mark of its number.
    struct Content {
        let number: UInt64
        let bytes: [UInt8]
    }

    /// What a backup that began on a node relies on: files that were kept then, and until which
    /// inner time of their shard.
    private struct Backup {
        let life: UInt64
        var files: [(blob: BlobID, untilMs: Milliseconds)]
    }

    private unowned let world: SimulatedWorld
    private var contents: [BlobID: Content] = [:]
    /// Acknowledged files, in that order.
    private var blobs: [BlobID] = []
    /// Contents of which a failed upload may have left bytes without a record. Those stay for a
    /// day.
    private var strays: Set<UInt64> = []
    private var backups: [UInt16: Backup] = [:]
    /// The step at which a file had due times that omit a shard.
    private var shortlyDated: [BlobID: UInt64] = [:]

    init(world: SimulatedWorld) { self.world = world }

    // MARK: Uploads

    func newContent() -> Content {
        let number = world.nextRequestNumber()
        if world.isDrawn(20) { return Content(number: number, bytes: []) }
        var generator = SplitMix64(seed: number)
        let rest = (0..<world.draw(6_000)).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        return Content(number: number, bytes: Array(PlatterLedger.mark(number).utf8) + rest)
    }

    func failed(_ content: Content) { strays.insert(content.number) }

    /// The file stands on a majority of platters.
    func acknowledged(_ blob: BlobID, _ content: Content) {
        contents[blob] = content
        blobs.append(blob)
        let copies = world.members.filter { $0.platters.held(content.number) }.map(\.number)
        guard !content.bytes.isEmpty, !world.isDurable(on: copies) else { return }
        world.verdict.fail(
            .durability, "file \(blob) is acknowledged, but on the platters of \(copies) only")
    }

    /// Whether a node that is down may have a file on its disk.
    func mayHave(_ blob: BlobID, _ member: SimulatedMember) -> Bool {
        contents[blob].map { $0.bytes.isEmpty || member.platters.held($0.number) } ?? true
    }

    /// What was uploaded as an acknowledged file.
    func bytes(of blob: BlobID) -> [UInt8]? { contents[blob]?.bytes }

    /// True when every node has every file, so that one may lose its disk.
    var isSpread: Bool {
        world.members.allSatisfy { $0.node?.media.report.isFilled == true }
    }

    /// A file in use that `witness` has and `member` lacks.
    func lacking(on member: SimulatedMember, butOn witness: SimulatedMember) -> BlobID? {
        guard let node = witness.node else { return nil }
        return blobs.first { blob in
            let name = BlobName.file(blob).hash
            return node.blobs.contains(name) && member.node?.blobs.contains(name) != true
                && (try? witness.rows?.blobs.fate(blob))?.isKept == true
        }
    }

    // MARK: Reads

    /// Reads a file that a message shows; `done` gets false when that is to be tried again.
    func read(
        _ blob: BlobID, at place: MediaPlace, on member: SimulatedMember,
        done: @escaping Script.Done
    ) {
        let expected = contents[blob]?.bytes ?? []
        let isHere = member.node?.blobs.contains(BlobName.file(blob).hash) == true
        world.call(member, timeoutMs: 30_000) { (node, answer: @escaping Answer<[UInt8]>) in
            let access = Self.access(
                node.ports.sockets.links.url(for: blob, in: place), blob, place)
            node.ports.downloads.openBlob(access) { opened in
                switch opened {
                case .success(let port):
                    var first = [UInt8](repeating: 0, count: Int(min(port.view.size, 64 << 10)))
                    let isCached = first.withUnsafeMutableBytes {
                        var target = $0.mutableBytes
                        return port.readIfCached(into: &target, at: 0)
                    }
                    if !isCached { first = [] }
                    port.read(UInt64(first.count)..<port.view.size) { [first] in
                        answer($0.map { first + $0 })
                    }
                case .failure(let error): answer(.failure(error))
                }
            }
        } done: { [self] outcome in
            switch outcome {
            case .answer(.success(let bytes)) where bytes != expected:
                world.verdict.fail(.files, "node \(member.number) gives other bytes for \(blob)")
            case .answer(.success): if !isHere { world.marks.reach(.fileFromPeer) }
            case .answer(.failure(let error)) where isLoss(error):
                world.verdict.fail(
                    .files,
                    "a message shows \(blob), but node \(member.number) says: \(error.detail)")
            default: break
            }
            done(outcome.value != nil)
        }
    }

    private func isLoss(_ error: ServiceError) -> Bool {
        // Reads can fail on all nodes that have the file at once.
        error.code == .notFound
            || error == MediaKeeper.damaged && !world.options.faults.contains(.readFails)
    }

    static func access(_ url: String, _ blob: BlobID, _ place: MediaPlace) -> BlobAccess {
        let values = url.split(separator: "&").suffix(2).map { String($0.dropFirst(2)) }
        let link = MediaLink(blob: blob, place: place, expiresAtMs: UInt64(values[0]) ?? 0)
        return .signed(link, signature: values[1])
    }

    // MARK: Backups

    /// A backup takes the rows first and the volumes later. So the bytes of a file that the rows
    /// called kept must stay until the grace has passed, whatever is erased meanwhile.
    func followBackup(on member: SimulatedMember) {
        guard let node = member.node, node.store.tree.isQuiet, !node.awaitsChild else { return }
        guard let rows = member.rows, let times = try? rows.blobs.innerTimes() else { return }
        followDueFiles(rows, times)
        func nowMs(_ blob: BlobID) -> Milliseconds { times[rows.shards.place(of: blob.slot)] }
        // A backup reads a file that has moved from another node.
        if world.options.spreadsFiles { return }
        let stored = Set(node.blobs.hashes)
        var backup =
            backups[member.number].flatMap { $0.life == member.lives ? $0 : nil }
            ?? Backup(life: member.lives, files: [])
        backup.files.removeAll { nowMs($0.blob) >= $0.untilMs }
        if let lost = backup.files.first(where: { !stored.contains(BlobName.file($0.blob).hash) }) {
            return world.verdict.fail(
                .files, "node \(member.number) drops \(lost.blob) while a backup may still need it")
        }
        if backup.files.isEmpty {
            backup.files = blobs.suffix(8)
                .filter {
                    stored.contains(BlobName.file($0).hash)
                        && (try? rows.blobs.fate($0))?.isKept == true
                }
                .map { ($0, nowMs($0) + node.configuration.media.graceMs) }
        }
        backups[member.number] = backup
    }

    /// A late send may land in a child that a file's due times do not name. So if a split comes
    /// before any of those times, the file's next step must not be its deletion.
    private func followDueFiles(_ rows: ChatQueries<ModelRows>, _ times: [Milliseconds]) {
        if rows.shards.splits.isEmpty { return }
        for blob in blobs.suffix(16) {
            guard let fate = try? rows.blobs.fate(blob) else { continue }
            if case .due(let dueMs) = fate.state, dueMs.count < times.count,
                times.max() ?? 0 < dueMs.min() ?? 0
            {
                shortlyDated[blob] = fate.step
                world.marks.reach(.fileDatedAgain)
            } else if fate.state == .deleted, shortlyDated[blob] == fate.step - 1 {
                world.verdict.fail(.files, "\(blob) was deleted without waiting for a new shard")
            }
        }
    }

    // MARK: The end

    /// What is not as it must be in the end, or nil. `shown` is what messages show.
    func problem(shown: Set<BlobID>) -> Violation? {
        let needed = Set(shown.compactMap { contents[$0]?.number }).union(strays)
        for member in world.members {
            guard let node = member.node else { continue }
            let volumes = member.disk.paths.filter { $0.contains("/blobs/") }
            let marks = Set(
                volumes.flatMap {
                    member.disk.contents($0)?.withUnsafeBytes(PlatterLedger.marks) ?? []
                })
            for blob in blobs {
                guard let content = contents[blob] else { continue }
                let bytes = try? node.blobs.bytes(BlobName.file(blob).hash)
                if shown.contains(blob) {
                    let isHolder = node.reports.clusterMap.isHolder(member.number, of: blob.slot)
                    if bytes == (isHolder ? content.bytes : nil) { continue }
                    return Violation(
                        invariant: .files,
                        text: "a message shows \(blob), but node \(member.number) "
                            + (isHolder ? "lacks its bytes" : "keeps a surplus copy"))
                }
                let isOnDisk = marks.contains(content.number) && !needed.contains(content.number)
                guard bytes != nil || isOnDisk else { continue }
                let fate = (try? member.rows?.blobs.fate(blob)).map { "\($0.state)" } ?? "unknown"
                let times = (try? member.rows?.blobs.innerTimes()) ?? []
                return Violation(
                    invariant: .erasure,
                    text: "nothing shows \(blob), but its bytes stay on node \(member.number); "
                        + "its fate is \(fate) at the inner times \(times)")
            }
        }
        return nil
    }

    /// The files that are kept, each with the step of its fate.
    func keptFiles(in rows: ChatQueries<ModelRows>) throws -> [BlobID: UInt64] {
        try blobs.reduce(into: [:]) { kept, blob in
            if let fate = try rows.blobs.fate(blob), fate.isKept { kept[blob] = fate.step }
        }
    }

    /// Counts what the rows say has happened to files.
    func noteFates() {
        guard let rows = world.members.first?.rows else { return }
        for fate in blobs.compactMap({ try? rows.blobs.fate($0) }) {
            if fate.state == .deleted { world.marks.reach(.fileDeleted) }
            if fate.step > (fate.isKept ? 1 : 4) { world.marks.reach(.filePardoned) }
        }
    }
}
