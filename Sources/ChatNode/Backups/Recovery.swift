import BlobStore
import ChatEngine
import ChatMedia
package import ChatModel
import Platform

/// The directory of a stopped node whose cluster is gone, with all that its log holds applied in
/// memory. Files are recovered as at any start; the node stays what it was unless ``found()`` is
/// called. Everything blocks.
package final class Recovery {
    /// Its number, which it keeps.
    package let node: UInt16
    /// Messages that were ever sent, as far as it knows.
    package let messageCount: UInt64
    /// The time of the newest entry in a conversation; 0 without any.
    package let lastMs: Milliseconds
    /// Shards that it never received, because it was still being filled.
    package let emptyShards: [UInt32]
    let seed: Seed
    let superblock: Superblock
    let formation: Formation
    private let seams: NodeSeams
    private let lock: any DirectoryLock

    /// Takes the directory and reads it.
    package init(_ directory: String, seams: NodeSeams) throws {
        let files = seams.fileSystem
        guard try files.exists(directory + "/SUPERBLOCK") else {
            throw StartFailure("\(directory) is no data directory: it has no SUPERBLOCK")
        }
        self.seams = seams
        lock = try DataDirectory.lock(directory, files)
        superblock = try Superblock.read(directory + "/SUPERBLOCK", files)
        guard let formation = superblock.formation else {
            throw StartFailure("\(directory) never belonged to a cluster, and holds nothing")
        }
        (self.formation, node) = (formation, superblock.number)
        seed = try Seed(directory, dataShards: formation.dataShards, seams: seams)
        emptyShards = try seed.replayLog(of: superblock)
        (messageCount, lastMs) = try seed.rows.messages()
    }

    /// Gives the directory back.
    package func close() {
        seed.close()
        lock.release()
    }

    /// How many files that are in use it has no bytes of.
    package func missingFileCount() throws -> Int {
        let blobs = try BlobStore.open(
            fileSystem: seams.fileSystem, directory: seed.directory + "/blobs", random: seams.random
        )
        let (records, unknown) = try seed.rows.queries.livingBlobs()
        return records.count { blobs.name(of: $0) == nil } + unknown.count
    }

    /// Makes it the first node of a new cluster.
    package func found() throws {
        try seed.found(as: superblock, from: formation, isPurging: false)
    }
}
