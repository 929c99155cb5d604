import BlobStore
import Bytes
import ChatModel
import MediaPrivacy
import Platform
import Secrets
import Session
import ShardStore
import Synchronization

/// One upload: pieces are filtered, hashed and written on a blob lane, one at a time.
final class Upload: UploadPort {
    private struct State: ~Copyable {
        var filter = LocationFilter()
        /// What the client sent. Its hash is computed only if the client named one.
        var sentBytes: UInt64 = 0
        var sentDigest = SHA256Stream()
        /// Of what is stored.
        var digest = SHA256Stream()
        /// The beginning of a picture, which says how large it is.
        var head: [UInt8] = []
        var isOver = false
    }

    /// Cameras put previews and colour profiles before the size.
    private static let headBytes = 256 << 10
    private static let over = ServiceError(.conflict, "the upload is over")

    private let node: ChatNode
    private let writer: BlobWriter
    private let request: UploadRequest
    private let identity: Identity
    private let state = Mutex(State())

    init(
        _ node: ChatNode, _ writer: BlobWriter, _ request: UploadRequest, _ identity: Identity
    ) {
        self.node = node
        self.writer = writer
        self.request = request
        self.identity = identity
    }

    deinit { abandon() }

    func append(_ bytes: [UInt8], answer: @escaping Answer<Void>) {
        onLane(answer) { [self] in
            let ready = try state.withLock { state in
                guard !state.isOver else { throw Self.over }
                let sentBytes = state.sentBytes + UInt64(bytes.count)
                guard sentBytes <= node.configuration.limits.mediaBytes else { throw node.tooLarge }
                state.sentBytes = sentBytes
                if request.contentHash != nil { state.sentDigest.update(bytes) }
                return state.filter.take(bytes)
            }
            try write(ready)
            answer(.success(()))
        }
    }

    func finish(answer: @escaping Answer<BlobView>) {
        onLane(answer) { [self] in
            let (rest, sentDigest) = try state.withLock { state in
                guard !state.isOver else { throw Self.over }
                state.isOver = true
                return (state.filter.finish(), state.sentDigest.finish())
            }
            defer { node.quotas.uploads.giveBack(by: identity.user) }
            try write(rest)
            let ended = state.withLock { (digest: $0.digest.finish(), head: $0.head) }
            if let claimed = request.contentHash, claimed != sentDigest {
                writer.abandon()
                throw ServiceError(
                    .invalidArgument, "X-Content-SHA256: the content has another hash")
            }
            if let size = request.size, size != writer.length {
                writer.abandon()
                throw ServiceError(.invalidArgument, "Content-Length: the content has another size")
            }
            var record = BlobRecord(
                blob: BlobID(hash: node.seams.random.bytes(16)), contentHash: ended.digest,
                uploader: identity.user, type: request.type, size: writer.length)
            if isPicture {
                // Of one whose size nobody can read, it is known that it is not known.
                let size = PictureSize(of: ended.head)
                (record.width, record.height) = (size?.width ?? 0, size?.height ?? 0)
            }
            guard let place = record.places.first else {
                throw ServiceError(.internal, "a hash has 32 bytes")
            }
            _ = try writer.finish(as: place)
            node.propose(.registerBlob(record), orRefuse: answer) { [node, record] _ in
                answer(.success(node.view(of: record)))
            }
        }
    }

    private func write(_ bytes: [UInt8]) throws {
        try writer.append(bytes)
        state.withLock { state in
            state.digest.update(bytes)
            let room = Self.headBytes - state.head.count
            if isPicture, room > 0 { state.head += bytes.prefix(room) }
        }
    }

    private var isPicture: Bool { request.type.lowercased().hasPrefix("image/") }

    func abandon() {
        let wasUnderWay = state.withLock { state in
            defer { state.isOver = true }
            return !state.isOver
        }
        guard wasUnderWay else { return }
        node.quotas.uploads.giveBack(by: identity.user)
        // Giving up removes a file; when the lanes are full, the writer's own end does it.
        _ = node.blobLanes.run { [writer] in writer.abandon() }
    }

    private func onLane<Value>(
        _ answer: @escaping Answer<Value>, _ body: @escaping @Sendable () throws -> Void
    ) {
        let isQueued = node.blobLanes.run { [node] in
            do {
                try body()
            } catch let error as ServiceError {
                answer(.failure(error))
            } catch {
                answer(.failure(node.blobFailure(error)))
            }
        }
        if !isQueued { node.refuse(answer, .overloaded) }
    }
}
