import BlobStore
import ChatMedia
import ChatModel
import NodeCore
import Platform
import ShardStore
import Synchronization

/// The resumable uploads of this node that are not finished.
final class ResumableUploads: Sendable {
    private static let countMax = 16_384
    private static let countOfUserMax = 256

    private struct State {
        var uploads: [BlobID: ResumableUpload] = [:]
        var counts: [UserID: Int] = [:]
        /// Uploads whose terms are empty: since the last round, and since the one before.
        var cancelled: (new: [BlobID], old: [BlobID]) = ([], [])
    }

    private let state = Mutex(State())

    /// Those whose parts are in the store. Parts behind a gap, or without terms, are removed.
    init(_ writer: UploadWriter, quota: MediaQuota) {
        let blobs = writer.blobs
        let parts = blobs.hashes { if case .part? = BlobName($0) { true } else { false } }
        var rest = parts[...]
        while let first = rest.popFirst() {
            if case .part(let blob, 0)? = BlobName(first), blobs.size(first) == 0 {
                noteCancelled(blob)
                continue
            }
            guard case .part(let blob, 0)? = BlobName(first),
                let terms = try? UploadTerms.decode(blobs.bytes(first))
            else {
                blobs.remove(first)
                continue
            }
            var bounds: [UInt64] = [0]
            while let end = bounds.last, let part = rest.first,
                BlobName(part) == .part(blob, end + 1), let size = blobs.size(part)
            {
                bounds.append(end + size)
                rest.removeFirst()
            }
            let reservation = MediaQuota.Reservation(quota, for: terms.user, storedBytes: 0)
            // If the quota has shrunk, the check at the end of the upload says so.
            try? reservation.grow(to: terms.size)
            let upload = ResumableUpload(
                blob, terms, reservation, bounds: bounds, writer: writer, list: self)
            state.withLock { Self.insert(upload, &$0) }
        }
    }

    subscript(blob: BlobID) -> ResumableUpload? { state.withLock { $0.uploads[blob] } }

    /// In the order of their ids.
    var all: [ResumableUpload] {
        state.withLock { Array($0.uploads.values) }.sorted { $0.blob < $1.blob }
    }

    func add(_ upload: ResumableUpload) throws(ServiceError) {
        try state.withLock { (state) throws(ServiceError) in
            guard state.counts[upload.terms.user] ?? 0 < Self.countOfUserMax else {
                throw ServiceError(
                    .rateLimited,
                    "\(Self.countOfUserMax) uploads of yours are unfinished: finish or delete some",
                    retryAfterMs: 60_000)
            }
            guard state.uploads.count < Self.countMax else { throw .overloaded }
            Self.insert(upload, &state)
        }
    }

    func remove(_ blob: BlobID) {
        state.withLock { state in
            guard let user = state.uploads.removeValue(forKey: blob)?.terms.user else { return }
            let left = state.counts[user, default: 1] - 1
            state.counts[user] = left == 0 ? nil : left
        }
    }

    func noteCancelled(_ blob: BlobID) { state.withLock { $0.cancelled.new.append(blob) } }

    /// Removes the empty terms that were there at the last call. Between two calls, every volume
    /// with garbage must have been compacted.
    func forgetCancelled(in blobs: BlobStore) {
        let old = state.withLock { state in
            defer { state.cancelled = ([], state.cancelled.new) }
            return state.cancelled.old
        }
        for blob in old { blobs.remove(BlobName.part(blob, 0).hash) }
    }

    private static func insert(_ upload: ResumableUpload, _ state: inout State) {
        state.uploads[upload.blob] = upload
        state.counts[upload.terms.user, default: 0] += 1
    }
}
