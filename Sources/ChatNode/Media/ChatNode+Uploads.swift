import BlobStore
import ChatEngine
import ChatMedia
package import ChatModel
import Platform
import Secrets
package import Session
import ShardStore

/// Uploads. A file is synced here, then on a majority of the nodes, then the log learns of it.
extension ChatNode {
    /// Starts an upload in one request.
    package func beginUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<any UploadPort>
    ) {
        admit(request, by: identity, orRefuse: answer) { [self] reservation in
            onBlobLane(orRefuse: answer) { [self] in
                let seat = try quotas.uploads.take(by: identity.user)
                let sink = try UploadSink(request, into: blobs)
                answer(.success(Upload(self, sink, seat, reservation)))
            }
        }
    }

    /// Starts an upload that can be resumed on this node.
    package func createUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<UploadState>
    ) {
        // Its parts lie beside the file until that is registered.
        admit(request, by: identity, times: 2, orRefuse: answer) { [self] reservation in
            let terms = UploadTerms(
                request, user: identity.user,
                expiresAtMs: seams.clock.wallMilliseconds() + configuration.media.strayMs)
            let blob = BlobID(hash: seams.random.bytes(16))
            ResumableUpload(blob, terms, reservation).create(on: self, answer: answer)
        }
    }

    /// Finds such an upload of the asker's. One that has all its bytes is finished first.
    package func resumeUpload(
        _ blob: BlobID, by identity: Identity, answer: @escaping Answer<any ResumePort>
    ) {
        find(blob, for: identity, orRefuse: answer) { [self] record in
            answer(.success(FinishedUpload(self, record)))
        } unfinished: { [self] upload in
            upload.open(on: self, answer: answer)
        }
    }

    /// Drops such an upload. The file of a finished one goes unless something shows it.
    package func cancelUpload(_ blob: BlobID, by identity: Identity, answer: @escaping Answer<Void>)
    {
        find(blob, for: identity, orRefuse: answer) { [self] _ in
            guard cluster.level >= .discreet else { return answer(.failure(.olderNodes)) }
            propose(.retireBlob(blob), orRefuse: answer) { _ in answer(.success(())) }
        } unfinished: { [self] upload in
            upload.cancel(on: self, answer: answer)
        }
    }

    private func find<Value>(
        _ blob: BlobID, for identity: Identity, orRefuse answer: @escaping Answer<Value>,
        finished: @escaping @Sendable (BlobRecord) -> Void,
        unfinished: @escaping @Sendable (ResumableUpload) -> Void
    ) {
        // Before the rows are read: it leaves this list when it has got into them.
        let (user, upload) = (identity.user, resumables[blob])
        read(fresh(blob, for: identity), for: .user(user), orRefuse: answer) { queries in
            guard let record = try queries.blob(blob) else { return BlobRecord?.none }
            guard record.uploader == user, try queries.mayLoad(user, blob) else {
                throw ResumableUpload.unknown
            }
            return record
        } then: { record in
            if let record { return finished(record) }
            guard let upload, upload.terms.user == user else {
                return answer(.failure(ResumableUpload.unknown))
            }
            unfinished(upload)
        }
    }

    /// Refuses at once what could not be finished, and reserves the user's quota.
    private func admit<Value>(
        _ request: UploadRequest, by identity: Identity, times: UInt64 = 1,
        orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable (MediaQuota.Reservation) -> Void
    ) {
        let size = request.size ?? 0
        if size > configuration.limits.mediaBytes { return refuse(answer, tooLarge) }
        if let hash = request.contentHash, hash.count != SHA256.byteCount {
            let error = ServiceError(.invalidArgument, "X-Content-SHA256: 64 hexadecimal digits")
            return refuse(answer, error)
        }
        if let refusal = additionRefusal ?? media.refusal { return refuse(answer, refusal) }
        guard disk.admits(upload: times * size) else { return refuse(answer, .diskIsFull) }
        let (user, quota) = (identity.user, quotas.media)
        if quota.limit == nil { return next(.init(quota, for: user, storedBytes: 0)) }
        read(fresh(.all, for: identity), for: .user(user), orRefuse: answer) { queries in
            let reservation = MediaQuota.Reservation(
                quota, for: user, storedBytes: try queries.usage(of: user))
            try reservation.grow(to: size)
            return reservation
        } then: {
            next($0)
        }
    }

    /// Has a file that is durable here copied and registered. `discard` is called before a refusal
    /// that leaves no doubt: no record will come.
    func publish(
        _ record: BlobRecord, answer: @escaping Answer<BlobView>,
        discard: @escaping @Sendable () -> Void = {}
    ) {
        let refused: Answer<Void> = { result in
            guard case .failure(let error) = result else { return }
            discard()
            answer(.failure(error))
        }
        media.spread(
            record,
            answer: unlessRefused(refused) { [self] in
                checkQuota(record, orRefuse: refused) { [self] in
                    propose(.registerBlob(record), orRefuse: answer) { [self] _ in
                        answer(.success(view(of: record)))
                    }
                }
            })
    }

    /// Reservations are this node's alone: uploads on others may have ended meanwhile.
    private func checkQuota(
        _ record: BlobRecord, orRefuse answer: @escaping Answer<Void>,
        _ next: @escaping @Sendable () -> Void
    ) {
        if quotas.media.limit == nil { return next() }
        read(.all, for: .node, orRefuse: answer) { [quotas] queries in
            guard try queries.blob(record.blob) == nil else { return }
            try quotas.media.check(record.size, beside: queries.usage(of: record.uploader))
        } then: {
            next()
        }
    }

    var tooLarge: ServiceError {
        ServiceError(.tooLarge, "media: at most \(configuration.limits.mediaBytes) bytes")
    }

    func requireRoom(for bytes: UInt64) throws(ServiceError) {
        guard disk.admits(upload: bytes) else { throw .diskIsFull }
    }

    /// Runs `body` on a blob lane, that of `key` if there is one. What it throws goes to `answer`.
    func onBlobLane<Value>(
        at key: Int? = nil, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable () throws -> Void
    ) {
        let job: LanePool.Job = { [self] in
            do {
                try body()
            } catch {
                answer(.failure(blobFailure(error)))
            }
        }
        let isQueued = key.map { blobLanes.run(at: $0, job) } ?? blobLanes.run(job)
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// What a client is told when an upload fails.
    func blobFailure(_ error: any Error) -> ServiceError {
        if let error = error as? ServiceError { return error }
        if let error = error as? BlobError {
            if case .tooLong = error { return tooLarge }
            if case .dead = error { fail(.blobs(error)) }
            if let refusal = error.diskError.flatMap(Self.refusal) { return refusal }
        }
        return ServiceError(.internal, "see the server's log, incident \(report(error))")
    }
}
