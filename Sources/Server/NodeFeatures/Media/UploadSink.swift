import BlobStore
import Bytes
import ChatMedia
import ChatModel
import MediaPrivacy
import Secrets
import Session

/// Where the bytes of an upload go: they are filtered, hashed and written.
// Confined to one job of the blob lanes at a time.
final class UploadSink: @unchecked Sendable {
    /// Cameras put previews and colour profiles before the size.
    private static let headBytes = 256 << 10

    private let request: UploadRequest
    private let writer: BlobWriter
    private var filter = LocationFilter()
    /// Of what the client sent; computed only if the client named a hash.
    private var sentDigest = SHA256Stream()
    /// Of what is stored.
    private var digest = SHA256Stream()
    /// The beginning of a picture, which says how large it is.
    private var head: [UInt8] = []
    private(set) var sentBytes: UInt64 = 0

    init(_ request: UploadRequest, into blobs: BlobStore) throws {
        self.request = request
        writer = try blobs.begin()
    }

    func append(_ bytes: [UInt8]) throws {
        sentBytes += UInt64(bytes.count)
        if request.contentHash != nil { sentDigest.update(bytes) }
        try write(filter.take(bytes))
    }

    /// Checks and writes the whole file; a refusal leaves nothing. ``sync(_:)`` must follow.
    func stage(as blob: BlobID, by user: UserID) throws -> (record: BlobRecord, sharesSync: Bool) {
        do {
            let record = try finish(as: blob, by: user)
            return (record, try writer.stage(as: record.name))
        } catch {
            writer.abandon()
            throw error
        }
    }

    /// Makes the staged file durable on this node.
    func sync(_ record: BlobRecord) throws { _ = try writer.finish(as: record.name) }

    private func finish(as blob: BlobID, by user: UserID) throws -> BlobRecord {
        try write(filter.finish())
        if let claimed = request.contentHash, claimed != sentDigest.finish() {
            throw ServiceError(.invalidArgument, "X-Content-SHA256: the content has another hash")
        }
        if let size = request.size, size != sentBytes {
            throw ServiceError(.invalidArgument, "Content-Length: the content has another size")
        }
        var record = BlobRecord(
            blob: blob, contentHash: digest.finish(), uploader: user, type: request.type,
            size: sentBytes)
        if isPicture {
            // 0 × 0 means that the header was unreadable.
            let size = PictureSize(of: head)
            (record.width, record.height) = (size?.width ?? 0, size?.height ?? 0)
        }
        return record
    }

    /// Removes what was written. Any thread that may block.
    func abandon() { writer.abandon() }

    private func write(_ bytes: [UInt8]) throws {
        try writer.append(bytes)
        digest.update(bytes)
        if isPicture { head += bytes.prefix(Self.headBytes - head.count) }
    }

    private var isPicture: Bool { request.type.lowercased().hasPrefix("image/") }
}
