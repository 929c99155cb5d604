package import BlobStore
import ChatEngine
package import ChatMedia
import ChatModel
package import NodeCore
package import Platform
import Secrets
import Session
import ShardStore

/// The steps that all uploads take, whether they come in one request or in many.
///
/// A file is synced on this node, then on a majority of the nodes, and then the log learns of it.
///
/// Blob lanes hash and write the pieces. The last piece of a short file joins a batch, which shares
/// one sync. A long file has a sync of its own, on a lane that does nothing else.
package final class UploadWriter: Sendable {
    /// The volumes of this node.
    let blobs: BlobStore
    private let lanes: NodeLanes
    private let batches: UploadBatches<Upload.Ending>
    private let shards: Shards
    private let media: MediaKeeper
    private let disk: DiskAdmission
    private let quota: MediaQuota
    private let signer: SignedLinks
    private let random: any RandomSource
    private let fail: @Sendable (NodeFailure) -> Void

    package init(
        blobs: BlobStore, lanes: NodeLanes, shards: Shards, media: MediaKeeper, disk: DiskAdmission,
        quota: MediaQuota, signer: SignedLinks, random: any RandomSource,
        fail: @escaping @Sendable (NodeFailure) -> Void
    ) {
        self.lanes = lanes
        batches = UploadBatches(lanes: lanes.shortUploads) { Upload.finish($0) }
        self.shards = shards
        self.media = media
        self.disk = disk
        self.quota = quota
        self.signer = signer
        self.random = random
        self.fail = fail
        self.blobs = blobs
    }

    /// An id for a new file.
    func newBlobID() -> BlobID { media.newBlobID(random) }

    /// Ids for files whose records are to share a log entry.
    func newBlobIDs(count: Int) -> [BlobID] {
        let first = newBlobID()
        return (0..<count).map { $0 == 0 ? first : media.newBlobID(random, beside: first) }
    }

    /// Refuses at once what could not be finished, and reserves the user's quota. `next` may run
    /// inline for a user who is known to be no guest.
    func admit<Value>(
        _ request: UploadRequest, by identity: Identity, times: UInt64 = 1,
        mayBeGuest: Bool = true,
        orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable (MediaQuota.Reservation, _ isGuest: Bool) -> Void
    ) {
        let size = request.size ?? 0
        if size > quota.fileBytesMax { return shards.refuse(answer, tooLarge) }
        if let hash = request.contentHash, hash.count != SHA256.byteCount {
            let error = ServiceError.invalid("X-Content-SHA256", "64 hexadecimal digits")
            return shards.refuse(answer, error)
        }
        if let refusal = disk.additionRefusal ?? disk.inodeRefusal ?? media.refusal {
            return shards.refuse(answer, refusal)
        }
        guard disk.admits(upload: times * size) else { return shards.refuse(answer, .diskIsFull) }
        guard mayBeGuest else {
            return reserve(size, for: identity, orRefuse: answer) { next($0, false) }
        }
        refuseFormerGuest(identity.user, answer) { [self] isGuest in
            reserve(size, for: identity, orRefuse: answer) { next($0, isGuest) }
        }
    }

    /// A guest who is out of their group has nowhere to show a file. Only guests wait for the
    /// rows of that group.
    private func refuseFormerGuest<Value>(
        _ user: UserID, _ answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable (_ isGuest: Bool) -> Void
    ) {
        shards.read(.any, for: .node, orRefuse: answer) {
            try $0.account(user).kind
        } then: { [shards] kind in
            guard case .guest(let group, _) = kind else { return next(false) }
            let checked: Answer<Void> = unlessRefused(answer) { next(true) }
            shards.read(shards.fresh(group), for: .node, checked) { queries in
                guard try queries.relations.formerGroup(ofGuest: user) != nil else { return }
                throw ServiceError(
                    .permissionDenied, "a guest uploads only while they are in their group")
            }
        }
    }

    private func reserve<Value>(
        _ size: UInt64, for identity: Identity, orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable (MediaQuota.Reservation) -> Void
    ) {
        let (user, quota) = (identity.user, quota)
        if quota.limit == nil { return next(.init(quota, for: user, storedBytes: 0)) }
        shards.read(.all, by: identity, orRefuse: answer) { queries in
            let reservation = MediaQuota.Reservation(
                quota, for: user, storedBytes: try queries.blobs.usage(of: user))
            try reservation.grow(to: size)
            return reservation
        } then: {
            next($0)
        }
    }

    /// Copies a file that is durable here to other nodes, and registers it. `discard` is called
    /// before a refusal after which no record can come. An account never becomes a guest, so
    /// `mayBeGuest` is false for an uploader who was admitted as none.
    func publish(
        _ record: BlobRecord, mayBeGuest: Bool = true, answer: @escaping Answer<BlobView>,
        discard: @escaping @Sendable () -> Void = {}
    ) {
        let refused: Answer<Void> = { result in
            guard case .failure(let error) = result else { return }
            discard()
            answer(.failure(error))
        }
        let register: Answer<Void> = unlessRefused(refused) { [self] in
            checkQuota(record, orRefuse: refused) { [self] in
                shards.propose(.blob(.registerBlob(record)), orRefuse: answer) { [self] _ in
                    answer(.success(signer.view(of: record)))
                }
            }
        }
        guard mayBeGuest else { return media.spread(record, answer: register) }
        refuseFormerGuest(record.uploader, refused) { [media] _ in
            media.spread(record, answer: register)
        }
    }

    /// Reservations are this node's alone: uploads on others may have ended meanwhile.
    private func checkQuota(
        _ record: BlobRecord, orRefuse answer: @escaping Answer<Void>,
        _ next: @escaping @Sendable () -> Void
    ) {
        if quota.limit == nil { return next() }
        shards.read(.all, for: .node, orRefuse: answer) { [quota] queries in
            guard try queries.blobs.blob(record.blob) == nil else { return }
            try quota.check(record.size, beside: queries.blobs.usage(of: record.uploader))
        } then: {
            next()
        }
    }

    private var tooLarge: ServiceError {
        ServiceError(.tooLarge, field: "media", "at most \(quota.fileBytesMax) bytes")
    }

    /// Throws if a file of this size is larger than the server allows.
    func requireAllowed(size: UInt64) throws(ServiceError) {
        guard size <= quota.fileBytesMax else { throw tooLarge }
    }

    /// Throws unless the disk takes so many more bytes.
    func requireRoom(for bytes: UInt64) throws(ServiceError) {
        guard disk.admits(upload: bytes) else { throw .diskIsFull }
    }

    /// Runs `body` on a blob lane, that of `key` if there is one. What it throws goes to `answer`.
    func onBlobLane<Value>(
        at key: Int? = nil, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable () throws -> Void
    ) {
        let job = job(body, orRefuse: answer)
        let isQueued = key.map { lanes.blobs.run(at: $0, job) } ?? lanes.blobs.run(job)
        if !isQueued { shards.refuse(answer, .overloaded) }
    }

    /// Has a short upload finished with the next batch.
    func addToBatch(
        _ ending: Upload.Ending, bytes: Int, orRefuse answer: @escaping Answer<BlobView>
    ) {
        if !batches.add(ending, bytes: bytes) { shards.refuse(answer, .overloaded) }
    }

    /// Runs `body` on a lane that syncs long files.
    func onSyncLane<Value>(
        orRefuse answer: @escaping Answer<Value>, _ body: @escaping @Sendable () throws -> Void
    ) {
        if !lanes.longSyncs.run(job(body, orRefuse: answer)) { shards.refuse(answer, .overloaded) }
    }

    private func job<Value>(
        _ body: @escaping @Sendable () throws -> Void, orRefuse answer: @escaping Answer<Value>
    ) -> LanePool.Job {
        { [self] in
            do {
                try body()
            } catch {
                answer(.failure(blobFailure(error)))
            }
        }
    }

    /// Runs `job` after a second, when the lanes may have room again.
    func retryLater(_ job: @escaping @Sendable () -> Void) { shards.later(after: .seconds(1), job) }

    /// Removes what a sink has written. If the lanes are full, the end of its writer does it.
    func abandon(_ sink: UploadSink) { _ = lanes.blobs.run { sink.abandon() } }

    /// What a client is told when an upload fails.
    func blobFailure(_ error: any Error) -> ServiceError {
        if let error = error as? ServiceError { return error }
        if let error = error as? BlobError {
            if case .tooLong = error { return tooLarge }
            if case .dead = error { fail(.blobs(error)) }
            if let refusal = error.diskError.flatMap(DiskAdmission.refusal(for:)) { return refusal }
        }
        return ServiceError(.internal, "see the server's log, incident \(shards.report(error))")
    }
}
