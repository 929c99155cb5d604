import BlobStore
import ChatEngine
import ChatModel
import LSMTree
import ShardStore
import Synchronization

/// The files that a repair of the tables has left without a record, or without a message that
/// shows them. They may be the only copies, so their bytes stay until an operator gives them up.
/// All other files, and all later ones, come and go as usual.
///
/// Changes belong to the upkeep lane; any thread may look.
final class KeptFiles: Sendable {
    private struct State {
        var listed: Set<BlobHash> = []
        /// What the store had at the start, until the rows have said which of it is in use.
        var unjudged: Set<BlobHash>?
    }

    private let blobs: BlobStore
    private let state: Mutex<State>

    /// Before the store takes uploads.
    init(_ blobs: BlobStore) {
        let mark = KeepMark(of: blobs)
        self.blobs = blobs
        state = Mutex(
            State(
                listed: mark?.blobs ?? [],
                unjudged: mark?.isComplete == false ? Set(blobs.hashes) : nil))
    }

    var count: Int { state.withLock { $0.listed.count } }

    /// True from a repair until ``review(_:)`` has succeeded.
    var awaitsReview: Bool { state.withLock { $0.unjudged != nil } }

    var isEmpty: Bool { state.withLock { $0.listed.isEmpty && $0.unjudged == nil } }

    func contains(_ hash: BlobHash) -> Bool {
        state.withLock { $0.listed.contains(hash) || $0.unjudged?.contains(hash) == true }
    }

    /// Lets go of the files that are in use, and of those that were on their way out before the
    /// repair. The queries must reach all shards.
    func review(_ queries: ChatQueries<ClusterRows>) throws {
        let before = state.withLock { $0 }
        var (listed, unjudged) = (before.listed, before.unjudged ?? [])
        let shown = try queries.blobs.shownBlobs()
        try queries.blobs.visitBlobs { record in
            let isShown = shown.contains(record.blob)
            guard try isShown || queries.blobs.fate(record.blob)?.isKept == false else { return }
            let name = blobs.name(of: record) ?? record.name
            unjudged.remove(name)
            if isShown { listed.remove(name) }
        }
        for hash in unjudged {
            switch BlobName(hash) {
            case .part: continue
            case .file(let blob): if try queries.blobs.fate(blob)?.state == .deleted { continue }
            case nil: break
            }
            listed.insert(hash)
        }
        if before.unjudged != nil || listed != before.listed { try keep(only: listed) }
    }

    /// Returns the files that it has let go of.
    func giveUp() throws -> Set<BlobHash> {
        let listed = state.withLock { $0.listed }
        try keep(only: [])
        return listed
    }

    private func keep(only listed: Set<BlobHash>) throws {
        try KeepMark(listing: listed).save(in: blobs)
        state.withLock { $0 = State(listed: listed) }
    }
}
