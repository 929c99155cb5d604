import BlobStore
import ChatEngine
import ChatMedia
package import ChatModel
package import NodeCore
import Platform

/// The directory of a stopped node whose cluster is gone. The node stays what it was unless
/// ``found()`` is called. Everything blocks.
// One thread at a time uses it: a command opens it, asks the operator, and then goes on.
package final class Recovery: @unchecked Sendable {
    /// What a directory holds.
    package struct Contents: Sendable {
        /// The node's number, which it keeps.
        package let node: UInt16
        /// Messages that were ever sent, as far as it knows.
        package let messageCount: UInt64
        /// The time of the newest entry in a conversation; 0 without any.
        package let lastMs: Milliseconds
        /// Entries of all its logs, which also count changes that are no messages.
        package let entryCount: UInt64
        /// How many shards it never received, because it was still being filled.
        package let emptyShardCount: Int
        /// The shards that it leaves to other nodes.
        package let vacantShards: [UInt32]
        /// See ``OfflineRows/spreadOptions``.
        package let spreadOptions: String?
        /// A sentence for each damaged table.
        package let damage: [String]
        /// It keeps only a part of the files, and other nodes the rest.
        package let hasPartOfFiles: Bool
        /// Equal for directories that go back to the same server.
        package let ancestry: [UInt8]
    }

    /// What was found in a directory.
    package enum State: Sendable {
        case readable(Contents)
        /// With the reason.
        case unreadable(String)
        /// An earlier run has chosen it and was killed.
        case interrupted
    }

    /// What was found.
    package private(set) var state = State.interrupted
    private let replacement: Replacement
    private let seams: NodeSeams
    private var image: NodeImage?
    private var assembly: Assembly?

    /// Takes the directory and reads all its tables; `progress` is told their bytes.
    package init(_ directory: String, seams: NodeSeams, progress: (UInt64) -> Void) throws {
        self.seams = seams
        replacement = try Replacement(directory, for: .recover, seams.fileSystem)
        if replacement.isInterrupted { return }
        do {
            let image = try NodeImage(of: directory, at: replacement.newPath, seams: seams)
            self.image = image
            state = .readable(
                Contents(
                    node: image.superblock.number, messageCount: image.messageCount,
                    lastMs: image.lastMs, entryCount: image.replay.entryCount,
                    emptyShardCount: image.replay.emptyShards.count,
                    vacantShards: image.seed.vacant, spreadOptions: image.seed.rows.spreadOptions,
                    damage: try image.damage(progress: progress),
                    hasPartOfFiles: image.hasPartOfFiles, ancestry: image.formation.key))
        } catch let error as NodeImage.NoRoom {
            close()
            throw error
        } catch {
            state = .unreadable("\(error)")
        }
    }

    package var directory: String { replacement.directory }

    /// Gives the directory back.
    package func close() {
        image?.close()
        (image, assembly) = (nil, nil)
        replacement.close()
    }

    /// Whether ``found()`` takes shards from several directories.
    package var isAssembled: Bool { assembly != nil }

    private var isDamaged: Bool {
        if case .readable(let contents) = state { !contents.damage.isEmpty } else { true }
    }

    /// Has ``found()`` take each shard from the survivor that is furthest in it. They must stay
    /// open until then. Returns the shards that each gives, and those that none has.
    package func assemble(from survivors: [Recovery]) throws -> (
        given: [[UInt32]], lacking: [UInt32]
    ) {
        guard let image else { preconditionFailure("only a readable directory is recovered") }
        let plan = try Assembly(
            into: image, from: survivors.compactMap(\.image),
            damaged: survivors.filter(\.isDamaged).compactMap(\.image))
        if plan.lacking.isEmpty { assembly = plan }
        let given = survivors.map { each in plan.donors.filter { $1 === each.image }.keys.sorted() }
        return (given, plan.lacking)
    }

    /// How many files that are in use it has no bytes of.
    package func missingFileCount() throws -> Int {
        guard let image else { return 0 }
        let blobs = try BlobStore.openReadOnly(
            fileSystem: seams.fileSystem, directory: directory + "/blobs")
        let (records, unknown) = try image.seed.rows.queries.blobs.livingBlobs()
        return records.count { blobs.name(of: $0) == nil } + unknown.count
    }

    /// Makes it the first node of a new cluster, and returns its number.
    package func found() throws -> UInt16 {
        if replacement.isInterrupted { try replacement.finish() } else { try replace() }
        return try Superblock.read(directory + "/SUPERBLOCK", seams.fileSystem).number
    }

    /// Makes it an empty node that still has its files, for the new cluster to fetch.
    package func keepOnlyFiles() throws {
        if replacement.isInterrupted { return try replacement.finish() }
        image.take()?.close()
        let (files, path) = (seams.fileSystem, replacement.newPath)
        let superblock = try Superblock.read(directory + "/SUPERBLOCK", files)
        // A second run would put the empty node in the place of the rows that were set aside.
        guard superblock.formation != nil else { return }
        try files.removeAll(path)
        try files.makeDirectory(path)
        try Superblock(number: superblock.number, random: seams.random).write(in: path, files)
        try replacement.commit(keepingOld: true)
    }

    private func replace() throws {
        guard let image else { preconditionFailure("only a readable directory is recovered") }
        try assembly?.fill()
        // The rows that were replaced may hold what the newer ones have erased.
        try image.seed.found(as: image.superblock, from: image.formation, isPurging: isAssembled)
        image.close()
        self.image = nil
        try replacement.commit(keepingOld: false)
    }
}
