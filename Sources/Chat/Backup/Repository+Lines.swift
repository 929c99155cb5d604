import Bytes
package import ChatEngine
package import ChatModel
import Platform

/// What the backups after one have found erased.
package struct LaterErasures: Sendable {
    /// All that their lists hold.
    package var erasures = Erasures()
    /// Up to this time nothing else was erased.
    package var knownUntilMs: Milliseconds
    /// A sentence for each list that is missing or damaged.
    package var faults: [String] = []

    /// Nothing is known beyond a time.
    package init(knownUntilMs: Milliseconds) { self.knownUntilMs = knownUntilMs }
}

/// The object `erasures/NUMBER`.
struct ErasureList {
    var atMs: Milliseconds
    var erasures: Erasures
    /// The line of history; nil in an old list of a place that held no other.
    var epoch: UInt64?

    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.write(varint: atMs)
        erasures.write(to: &writer)
        if epoch != nil || erasures.hasDropped { writer.write(varint: epoch ?? 0) }
        if erasures.hasDropped {
            writer.write(flag: epoch != nil)
            erasures.writeDropped(to: &writer)
        }
        return writer.bytes
    }
}

/// Lines of history. A restore, a recovery and a rollback each begin a new one, and a place holds
/// several once it has been handed over. What one line erases stays out of the others.
extension Repository {
    /// The backups of one line whose manifests can be read, oldest first.
    package func backups(inLineOf origin: Origin) throws -> [BackupName] {
        try backups().filter { try self.origin(of: $0)?.isOfLine(origin) == true }
    }

    /// The origin of the newest backup that can be read. The place belongs to its line.
    package func owner() throws -> Origin? {
        try backups().last { try origin(of: $0) != nil }.flatMap(origin)
    }

    /// Throws unless a server may add backups. Otherwise a server that has lost its data, or a copy
    /// in a drill, would push the good backups out night by night.
    package func admit(_ origin: Origin, isTakingOver: Bool) throws {
        guard let owner = try owner(), !owner.isOfLine(origin) else { return }
        guard owner.key == origin.key else {
            throw BackupError(
                "\(place) holds the backups of another server, or of this one before it lost its "
                    + "data: restore them, or back up to a new place")
        }
        guard isTakingOver else {
            throw BackupError(
                "\(place) belongs to another line of history, which a restore, recovery or "
                    + "rollback has parted from this server's. If the other server is gone for "
                    + "good, hand the place over with "
                    + "`magpie backup --out \(place.shellWord) --take-over`; "
                    + "if this one is a drill, set backups to off or to another place")
        }
    }

    /// What later backups of the same line have found erased. Each list holds what its backup found
    /// since the one before, so a list that is lost ends the time up to which all is known.
    package func erasures(after name: BackupName, _ manifest: BackupManifest) throws
        -> LaterErasures
    {
        var later = LaterErasures(knownUntilMs: manifest.origin.atMs)
        let names = try backups()
        let last = max(try erasureLists().last ?? 0, names.last?.number ?? 0)
        for number in stride(from: name.number + 1, through: last, by: 1) {
            do {
                let list = try erasureList(number)
                guard try list.epoch ?? epoch(at: number, in: names) == manifest.origin.epoch
                else { continue }
                later.erasures.formUnion(list.erasures)
                if later.faults.isEmpty { later.knownUntilMs = max(later.knownUntilMs, list.atMs) }
            } catch let error as BackupError where error.kind == .damaged {
                guard try epoch(at: number, in: names) == manifest.origin.epoch else { continue }
                later.faults.append(error.description)
            }
        }
        return later
    }

    /// The line that owned the place when a backup of this number was made.
    func epoch(at number: Int, in names: [BackupName]) throws -> UInt64? {
        try names.last { try $0.number <= number && origin(of: $0) != nil }.flatMap(origin)?.epoch
    }

    func erasureLists() throws -> [Int] {
        try store.list("erasures").compactMap { Int($0.dropFirst("erasures/".count)) }.sorted()
    }

    func erasureList(_ number: Int) throws -> ErasureList {
        try read(BackupFormat.name(ofErasures: number)) { bytes in
            try ByteReader.readAll(bytes) { reader in
                var list = ErasureList(atMs: try reader.readVarint(), erasures: Erasures())
                try list.erasures.add(from: &reader)
                if reader.remaining > 0 { list.epoch = try reader.readVarint() }
                if reader.remaining > 0 {
                    if try !reader.readFlag() { list.epoch = nil }
                    try list.erasures.addDropped(from: &reader)
                }
                return list
            }
        }
    }

    /// The lists that a restore of one of these backups would read but cannot, with the reasons.
    func lostErasureLists(of names: [BackupName]) throws -> [(number: Int, fault: String)] {
        guard let first = names.first, let last = names.last else { return [] }
        return try stride(from: first.number + 1, through: last.number, by: 1).compactMap {
            number in
            try Self.fault { _ = try erasureList(number) }.map { (number, $0) }
        }
    }
}
