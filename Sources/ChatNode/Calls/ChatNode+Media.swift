import BlobStore
import ChatEngine
package import ChatModel
import Platform
import Secrets
package import Session
import ShardStore

/// Media: bytes go to the blob store under their hash, the log learns of a random id.
extension ChatNode {
    /// Starts an upload; at most so many at once, see ``UploadSeats``.
    package func beginUpload(
        _ request: UploadRequest, by identity: Identity,
        answer: @escaping Answer<any UploadPort>
    ) {
        if let size = request.size, size > configuration.limits.mediaBytes {
            return refuse(answer, tooLarge)
        }
        if let hash = request.contentHash, hash.count != SHA256.byteCount {
            let error = ServiceError(.invalidArgument, "X-Content-SHA256: 64 hexadecimal digits")
            return refuse(answer, error)
        }
        if let refusal = additionRefusal { return refuse(answer, refusal) }
        let isQueued = blobLanes.run { [self] in
            if let refusal = quotas.uploads.take(by: identity.user) {
                return answer(.failure(refusal))
            }
            do {
                let writer = try blobs.begin()
                answer(.success(Upload(self, writer, request, identity)))
            } catch {
                quotas.uploads.giveBack(by: identity.user)
                answer(.failure(blobFailure(error)))
            }
        }
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// Opens a blob for one with a signed URL, or for its uploader. The right follows from what
    /// shows it, as that is at this moment on any node.
    package func openBlob(_ access: BlobAccess, answer: @escaping Answer<any BlobPort>) {
        let blob: BlobID
        let freshness: Freshness
        var place: MediaPlace?
        var asker: UserID?
        var expiresAtMs: Milliseconds?
        switch access {
        case .signed(let link, let signature):
            guard signer.isGenuine(link, signature: signature),
                link.expiresAtMs > seams.clock.wallMilliseconds()
            else {
                let error = ServiceError(
                    .permissionDenied, "the URL has expired or is not ours: read the entry again")
                return refuse(answer, error)
            }
            (blob, place, expiresAtMs) = (link.blob, link.place, link.expiresAtMs)
            freshness = fresh(.slots([blob.slot, place?.slot].compactMap { $0 }))
        case .user(let own, let identity):
            (blob, asker) = (own, identity.user)
            freshness = fresh(own, for: identity)
        }
        read(freshness, for: asker.map(Asker.user) ?? .node, answer) {
            [self, place, asker, expiresAtMs] queries in
            let none = ServiceError(.notFound, "no such blob")
            guard let record = try queries.blob(blob), asker == nil || record.uploader == asker
            else {
                throw none
            }
            let name = try place.map { try queries.name(of: record, at: $0) }
            guard try name.map({ $0 != nil }) ?? queries.mayLoad(asker, blob) else { throw none }
            guard let hash = record.places.first(where: blobs.contains) else {
                throw ServiceError(.internal, "the blob's bytes are damaged; restore its volume")
            }
            return OpenBlob(
                self, hash, view(of: record, name: name ?? nil), expiresAtMs: expiresAtMs)
        }
    }

    var tooLarge: ServiceError {
        ServiceError(.tooLarge, "media: at most \(configuration.limits.mediaBytes) bytes")
    }

    func view(of record: BlobRecord, name: String? = nil) -> BlobView {
        BlobView(
            blob: record.blob, url: signer.url(for: record.blob, in: nil), size: record.size,
            type: record.type, contentHash: record.contentHash, name: name)
    }

    /// What a client is told when the blob store refuses.
    func blobFailure(_ error: any Error) -> ServiceError {
        if let error = error as? BlobError {
            if case .tooLong = error { return tooLarge }
            if case .dead = error { fail(.blobs(error)) }
            if case .disk(let disk) = error, let refusal = Self.refusal(for: disk) {
                return refusal
            }
        }
        return ServiceError(.internal, "see the server's log, incident \(report(error))")
    }
}

/// A blob that may be read: each piece is checked before it is shown.
private final class OpenBlob: BlobPort {
    /// Bytes of one answer at most.
    private static let pieceMax: UInt64 = 256 << 10

    let view: BlobView
    let expiresAtMs: Milliseconds?
    private let node: ChatNode
    private let hash: BlobHash

    init(_ node: ChatNode, _ hash: BlobHash, _ view: BlobView, expiresAtMs: Milliseconds?) {
        self.node = node
        self.hash = hash
        self.view = view
        self.expiresAtMs = expiresAtMs
    }

    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        let upper = min(range.upperBound, view.size)
        guard range.lowerBound <= upper, upper - range.lowerBound <= Self.pieceMax else {
            return node.refuse(
                answer, ServiceError(.rangeNotSatisfiable, "the blob has \(view.size) bytes"))
        }
        let isQueued = node.blobLanes.run { [node, hash] in
            do {
                let piece = range.lowerBound..<upper
                answer(.success(try node.blobs.bytes(hash, piece)))
            } catch {
                answer(.failure(node.blobFailure(error)))
            }
        }
        if !isQueued { node.refuse(answer, .overloaded) }
    }
}

extension BlobRecord {
    /// Under which hashes its bytes may stand in the store. Uploads share none, or one could find
    /// out by the time an upload takes what others have sent; those of the first releases do.
    var places: [BlobHash] {
        [SHA256.hash(contentHash + blob.bytes), contentHash].compactMap { BlobHash($0) }
    }
}
