import BlobStore
import ChatEngine
import ChatModel
import ChatSearch
import NodeCore
import NodeDirectory
import ShardStore
import Synchronization

/// What a node has opened in its data directory. Nothing of it runs yet.
struct NodeStorage {
    let opening: NodeOpening
    let store: ShardStore
    let blobs: BlobStore
    let formation: Formation
    let disk: DiskWatch
    /// What the apply lane tells the search index.
    let touches: SearchTouches
    let searchFigures = SearchFigures()
    let indexer: SearchIndexer

    /// Locks the data directory and recovers. Blocks on the disk.
    ///
    /// - Throws: ``StartFailure``; the directory is unlocked again.
    init(
        _ configuration: NodeConfiguration, seams: NodeSeams, hooks: NodeHooks, meters: NodeMeters
    ) throws {
        let directory = try DataDirectory(
            configuration.directory, number: configuration.cluster?.node ?? 1, seams: seams)
        let shards = ShardMap(
            dataShards: directory.superblock.formation?.dataShards ?? configuration.dataShards)
        let hasPeers = configuration.cluster?.hasPeers ?? false
        let soleVoter = SoleVoter(directory.path, directory.superblock, seams.fileSystem)
        let fail: @Sendable (NodeFailure) -> Void = { failure in
            if hasPeers, !soleVoter.isTrue {
                Rebuild.note(failure, in: directory.path, seams: seams)
            }
            let wasStopping = meters.isStopping.exchange(true, ordering: .relaxed)
            if !wasStopping { hooks.failed(failure) }
        }
        touches = SearchTouches(shards: shards.all.count)
        opening = NodeOpening(
            directory: directory, configuration: configuration, seams: seams, shards: shards,
            soleVoter: soleVoter, hooks: hooks, fail: fail)
        do {
            (store, blobs, formation) = try opening.open()
            disk = try opening.watch(store, blobs, searchFigures)
            indexer = opening.indexer(store, touches, searchFigures, disk)
        } catch {
            directory.release()
            throw error
        }
    }
}
