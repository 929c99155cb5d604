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
    /// What is written and not in `digest` yet.
    private var unhashed: [[UInt8]] = []
    private let isPicture: Bool
    /// The beginning of a picture, which says how large it is.
    private var head: [UInt8] = []
    private(set) var sentBytes: UInt64 = 0

    init(_ request: UploadRequest, into blobs: BlobStore) throws {
        self.request = request
        isPicture = request.type.lowercased().hasPrefix("image/")
        writer = try blobs.begin()
    }

    func append(_ bytes: [UInt8]) throws {
        try take(bytes)
        hash()
    }

    /// Takes the last bytes, and checks the whole file; a refusal leaves nothing.
    /// ``record(of:by:)`` and ``sync(_:)`` must follow. The last bytes are not hashed yet, so
    /// that the disk can work meanwhile.
    func complete(with last: [UInt8] = []) throws {
        do {
            try take(last)
            try write(filter.finish())
            if let claimed = request.contentHash, claimed != sentDigest.finish() {
                throw ServiceError.invalid("X-Content-SHA256", "the content has another hash")
            }
            if let size = request.size, size != sentBytes {
                throw ServiceError.invalid("Content-Length", "the content has another size")
            }
        } catch {
            writer.abandon()
            throw error
        }
    }

    /// Writes complete short files at once, so that they share a sync.
    static func stage(_ files: [(sink: UploadSink, blob: BlobID)], in blobs: BlobStore) throws {
        #if PlantedBugs
            // The name is then made of the hash, so ``sync(_:)`` stages each file.
            if PlantedBug.shareBytes.isOn { return }
        #endif
        try blobs.stage(files.map { ($0.sink.writer, BlobName.file($0.blob).hash) })
        blobs.startWriteback()
    }

    /// Hashes what is left of the complete file, and returns its record.
    func record(of blob: BlobID, by user: UserID) -> BlobRecord {
        hash()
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

    /// Makes the complete file durable on this node.
    func sync(_ record: BlobRecord) throws { _ = try writer.finish(as: record.name) }

    /// Removes what was written. Any thread that may block.
    func abandon() { writer.abandon() }

    private func take(_ bytes: [UInt8]) throws {
        sentBytes += UInt64(bytes.count)
        if request.contentHash != nil { sentDigest.update(bytes) }
        try write(filter.take(bytes))
    }

    private func write(_ bytes: [UInt8]) throws {
        if bytes.isEmpty { return }
        try writer.append(bytes)
        unhashed.append(bytes)
        guard isPicture else { return }
        let wanted = bytes.prefix(Self.headBytes - head.count)
        // An array that is made of a whole array shares its memory.
        if head.isEmpty { head = Array(wanted) } else { head += wanted }
    }

    private func hash() {
        for bytes in exchange(&unhashed, with: []) { digest.update(bytes) }
    }
}
