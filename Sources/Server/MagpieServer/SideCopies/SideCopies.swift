import Backup
import ChatMedia
import ChatModel
import LSMTree
import NodeCore
import NodeDirectory
import NodeFeatures
import Platform
import ShardStore
import Synchronization

/// The one list of a node's side copies. ``SideCopyJob`` ends them by it, and the Server page,
/// `magpie admin server` and `magpie admin erasure` show it. Everything blocks.
final class SideCopies: Sendable {
    let places: PlaceWatch
    private let former: FormerPlaces
    private let store: ShardStore
    private let media: MediaKeeper
    private let meters: NodeMeters
    private let files: any FileSystem
    /// The ages of folders in this run, which count even if a full disk refuses their notes.
    private let ages = Mutex<[String: Milliseconds]>([:])
    /// The former places that the node has failed to prune, so that it asks instead.
    private let unprunable = Mutex<Set<String>>([])

    init(
        places: PlaceWatch, former: FormerPlaces, store: ShardStore, media: MediaKeeper,
        meters: NodeMeters, files: any FileSystem
    ) {
        (self.places, self.former, self.store) = (places, former, store)
        (self.media, self.meters, self.files) = (media, meters, files)
    }

    private var directory: String { former.directory }

    /// The node's number, unless it is a single server.
    var node: UInt16? { store.cluster.isAlone ? nil : store.cluster.node }

    /// Whether the node serves, and has all that it is to have.
    var isWhole: Bool {
        meters.isReady && !store.tree.hasCorruption
            && (store.cluster.isAlone || meters.isFilled.load(ordering: .relaxed))
    }

    // MARK: Finding

    /// All side copies, with the places of backups as they were at the last look.
    var all: [SideCopy] { SideCopy.Kind.allCases.flatMap(find) }

    /// As ``all`` after a new look, for callers that must not block.
    func refreshed() async throws -> [SideCopy] {
        try await Blocking.run { [self] in
            places.look()
            return all
        }
    }

    func find(_ kind: SideCopy.Kind) -> [SideCopy] {
        switch kind {
        case .checkpoint:
            return folders(kind, [UpgradeCheckpoint.folder]) { _ in
                (try? UpgradeCheckpoint.takenMs(in: directory, files)) != nil ? .inTime : .onRequest
            }
        case .rebuild, .repair:
            let names = damagedFolders.filter { $0.contains("-repair-") == (kind == .repair) }
            return folders(kind, names) { folder in
                let isSpare = origin.map { folder.isSpare(inEpoch: $0.epoch) } == true
                return !isSpare ? .onRequest : isWhole ? .inTime : .whenWhole
            }
        case .formerData:
            return folders(kind, [Rollback.keptFolder]) { _ in
                guard isWhole else { return .whenWhole }
                let data = FormerData(in: directory, files)
                let isOwn = (try? data.isOfServer(withKey: origin?.key ?? [])) == true
                return isOwn && !store.cluster.isAlone ? .inTime : .onRequest
            }
        case .unfinished:
            let names = [UpgradeCheckpoint.folder, "recover", "rollback"].map { $0 + ".new" }
            return folders(kind, names) { _ in .inTime }
        case .formerDirectory: return formerDirectories.map { SideCopy(kind, $0, .byOperator) }
        case .keptFiles:
            var copy = SideCopy(kind, "blobs/KEEP", .onRequest)
            copy.fileCount = media.keptCount
            return copy.fileCount == 0 ? [] : [copy]
        case .damagedFile: return damagedFiles.map { SideCopy(kind, $0, .byOperator) }
        case .backups, .formerBackups, .manualBackups, .unfinishedBackup:
            let stuck = kind == .formerBackups ? unprunable.withLock { $0 } : []
            return places.copies.filter { $0.kind == kind }.map { found in
                var copy = found
                if stuck.contains(copy.address) { copy.end = .onRequest }
                return copy
            }
        }
    }

    private var origin: Origin? { former.source.terms.origin }

    private func folders(
        _ kind: SideCopy.Kind, _ names: [String], end: (SideFolder) -> SideCopy.End
    ) -> [SideCopy] {
        names.filter { (try? files.exists("\(directory)/\($0)")) == true }.map { name in
            var copy = SideCopy(kind, name, end(folder(name)))
            if copy.end == .inTime, let lifeMs = kind.lifeMs {
                let ageMs = ages.withLock { $0[name] } ?? folder(name).ageMs
                copy.leftMs = lifeMs - min(ageMs, lifeMs)
            }
            return copy
        }
    }

    private func folder(_ name: String) -> SideFolder { SideFolder("\(directory)/\(name)", files) }

    /// Repairs of tables, and rebuilds of folders on other mounts, stay inside those folders.
    private var damagedFolders: [String] {
        ["", "log/", "tree/"].flatMap { inner -> [String] in
            let names = (try? files.list("\(directory)/\(inner)")) ?? []
            return names.filter { $0.hasPrefix("damaged-") }.map { inner + $0 }
        }
    }

    /// The manual has the operator move `DIR` to `DIR.old` before a restore.
    private var formerDirectories: [String] {
        let path = BackupPlace(directory, passphraseFile: nil, credentialsFile: nil).fullAddress
        let parent = FilePath.parent(of: path)
        let names = (try? files.list(parent)) ?? []
        return names.map { (parent == "/" ? "/" : parent + "/") + $0 }.filter { other in
            guard other.hasPrefix(path + "."), let origin,
                let earlier = try? Superblock.read(other + "/SUPERBLOCK", files).formation
            else { return false }
            return earlier.key == origin.key && earlier.epoch < origin.epoch
        }
    }

    private var damagedFiles: [String] {
        let quarantined = store.tree.hasCorruption ? store.tree.statistics.quarantined : []
        let tables = quarantined.compactMap { table -> String? in
            guard case .corrupt(let corruption) = table.corruption else { return nil }
            return corruption.file
        }
        return (tables + media.damagedVolumes).map {
            $0.split(separator: "/").suffix(2).joined(separator: "/")
        }
    }

    // MARK: Ending

    /// Makes a folder that ends in time older, and deletes it once its time is over.
    /// Returns true if it did.
    func age(_ copy: SideCopy, byMs stepMs: Milliseconds) throws -> Bool {
        guard let leftMs = copy.leftMs, let lifeMs = copy.kind.lifeMs else { return false }
        let ageMs = lifeMs - leftMs + min(stepMs, leftMs)
        ages.withLock { $0[copy.name] = ageMs }
        if ageMs < lifeMs {
            if stepMs > 0 { try folder(copy.name).store(ageMs: ageMs) }
            return false
        }
        try remove(copy)
        return true
    }

    /// The former places whose backups count towards those of the present one.
    var prunable: [SideCopy] {
        places.copies.filter { $0.kind == .formerBackups && $0.end != .onRequest }
    }

    /// Deletes the backups of such a place that newer ones have made up for, and returns them.
    func prune(_ copy: SideCopy) throws -> [BackupName] {
        do {
            let deleted = try former.prune(copy.address)
            unprunable.withLock { _ = $0.remove(copy.address) }
            return deleted
        } catch {
            unprunable.withLock { _ = $0.insert(copy.address) }
            throw error
        }
    }

    /// Deletes a copy at an operator's request. Only a name of the list leads to anything.
    func delete(named name: String) throws(ServiceError) {
        places.look()
        guard let copy = all.first(where: { $0.name == name }) else {
            throw ServiceError(
                .notFound,
                "this node has no side copy \(name): 'magpie admin erasure copies' lists them")
        }
        guard copy.isDeletable else { throw ServiceError(.conflict, copy.text(node: node)) }
        do {
            try remove(copy)
        } catch {
            let remedy =
                copy.span == nil
                ? "" : ". To delete the backups yourself, use 'magpie backup prune' with --keep 0"
            throw ServiceError(.conflict, "\(name) could not be deleted: \(error)\(remedy)")
        }
    }

    private func remove(_ copy: SideCopy) throws {
        switch copy.kind {
        case .checkpoint, .rebuild, .repair, .formerData, .unfinished:
            try folder(copy.name).remove()
            ages.withLock { $0[copy.name] = nil }
        case .keptFiles:
            let promise = Promise<Result<Void, ServiceError>>()
            media.giveUpKeptFiles { promise.fulfil($0) }
            try promise.wait().get()
        case .backups, .formerBackups, .manualBackups, .unfinishedBackup:
            try former.empty(copy.address)
        case .formerDirectory, .damagedFile: preconditionFailure("only the operator ends these")
        }
    }
}
