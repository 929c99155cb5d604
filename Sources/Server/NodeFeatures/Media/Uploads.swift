import ChatEngine
package import ChatModel
package import NodeCore
import Session

/// Begins, resumes and cancels users' uploads, and drops those that nobody finishes.
package final class Uploads: UploadsPort {
    private let shards: Shards
    private let signIns: SignIns
    private let writer: UploadWriter
    private let seats: UploadSeats
    private let signer: SignedLinks
    private let lifeMs: Milliseconds
    private let resumables: ResumableUploads

    package init(
        shards: Shards, signIns: SignIns, writer: UploadWriter, seats: UploadSeats,
        quota: MediaQuota,
        signer: SignedLinks, lifeMs: Milliseconds
    ) {
        self.shards = shards
        self.signIns = signIns
        self.writer = writer
        self.seats = seats
        self.signer = signer
        self.lifeMs = lifeMs
        resumables = ResumableUploads(writer, quota: quota)
    }

    /// Starts an upload in one request.
    func beginUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<any UploadPort>
    ) {
        begin(request, by: identity, mayBeGuest: true, answer: answer)
    }

    /// The same with a token. The thread that has checked the token also reads the account.
    func beginUpload(
        _ request: UploadRequest, token: String, answer: @escaping Answer<any UploadPort>
    ) {
        let signedIn: Answer<Identity> = unlessRefused(answer) { [self] identity in
            let isGuest = shards.attemptBriefly { try $0.account(identity.user).isGuest }
            begin(request, by: identity, mayBeGuest: isGuest != false, answer: answer)
        }
        signIns.authenticateBriefly(token: token, answer: signedIn)
    }

    private func begin(
        _ request: UploadRequest, by identity: Identity, mayBeGuest: Bool,
        answer: @escaping Answer<any UploadPort>
    ) {
        writer.admit(request, by: identity, mayBeGuest: mayBeGuest, orRefuse: answer) {
            [self] reservation, isGuest in
            do {
                let seat = try seats.take(by: identity.user)
                let sink = try UploadSink(request, into: writer.blobs)
                answer(.success(Upload(writer, sink, seat, reservation, isGuest: isGuest)))
            } catch {
                answer(.failure(writer.blobFailure(error)))
            }
        }
    }

    /// Starts an upload that can be resumed on this node.
    func createUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<UploadState>
    ) {
        // Its parts lie beside the file until that is registered.
        writer.admit(request, by: identity, times: 2, orRefuse: answer) { [self] reservation, _ in
            let terms = UploadTerms(
                request, user: identity.user, expiresAtMs: shards.wallMs + lifeMs)
            let upload = ResumableUpload(
                writer.newBlobID(), terms, reservation, writer: writer, list: resumables)
            upload.create(answer: answer)
        }
    }

    /// Finds such an upload of the asker's. One that has all its bytes is finished first.
    func resumeUpload(
        _ blob: BlobID, by identity: Identity, answer: @escaping Answer<any ResumePort>
    ) {
        find(blob, for: identity, orRefuse: answer) { [self] record in
            answer(.success(FinishedUpload(signer.view(of: record), shards)))
        } unfinished: { [seats] upload in
            upload.open(taking: seats, answer: answer)
        }
    }

    /// Drops such an upload. The file of a finished one goes unless something shows it.
    func cancelUpload(_ blob: BlobID, by identity: Identity, answer: @escaping Answer<Void>) {
        find(blob, for: identity, orRefuse: answer) { [self] _ in
            shards.propose(.blob(.retireBlob(blob)), orRefuse: answer) { _ in answer(.success(())) }
        } unfinished: { upload in
            upload.cancel(answer: answer)
        }
    }

    private func find<Value>(
        _ blob: BlobID, for identity: Identity, orRefuse answer: @escaping Answer<Value>,
        finished: @escaping @Sendable (BlobRecord) -> Void,
        unfinished: @escaping @Sendable (ResumableUpload) -> Void
    ) {
        // The list is read before the rows: an upload leaves it only once it is in them.
        let (user, upload) = (identity.user, resumables[blob])
        shards.read(.slots([blob.slot]), by: identity, orRefuse: answer) { queries in
            guard let record = try queries.blobs.blob(blob) else { return BlobRecord?.none }
            guard record.uploader == user, try queries.blobs.mayLoad(user, blob) else {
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

    /// Drops the uploads that have expired, and those that a start found again though they were
    /// finished.
    package func dropExpired() {
        let uploads = resumables.all
        if uploads.isEmpty { return }
        let (nowMs, lifeMs) = (shards.wallMs, lifeMs)
        shards.read(.any, for: .node, orRefuse: { (_: Result<Void, _>) in }) { queries in
            try uploads.filter { upload in
                // An end too far ahead was set by a wrong clock.
                try !(nowMs...nowMs + 2 * lifeMs).contains(upload.terms.expiresAtMs)
                    || queries.blobs.blob(upload.blob) != nil
                    || queries.blobs.fate(upload.blob) != nil
            }
        } then: { over in
            for upload in over { upload.cancel { _ in } }
        }
    }

    /// Removes the marks of cancelled uploads that compaction has made needless.
    package func forgetCancelled() { resumables.forgetCancelled(in: writer.blobs) }
}
