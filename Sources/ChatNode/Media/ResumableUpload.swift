import BlobStore
import ChatMedia
import ChatModel
import Session

/// An upload in many requests. Each piece that arrives is a durable blob of its own, a *part*, so
/// the upload outlives a crash. When all are there they pass through an ``UploadSink``, and go.
// Confined to the blob lane of its key.
final class ResumableUpload: @unchecked Sendable {
    static let unknown = ServiceError(
        .notFound,
        "no such upload on this node: go on at the node that began it, or begin it again if it "
            + "has expired")

    /// A part takes memory in the store's index. Beyond the first ones, parts must have this size
    /// on average.
    private static let partBytesMin: UInt64 = 16 << 10
    private static let smallPartsMax: UInt64 = 1_024

    let blob: BlobID
    let terms: UploadTerms
    private let reservation: MediaQuota.Reservation
    /// The offsets of its parts, and where the last ends.
    private var bounds: [UInt64]
    /// The file, once it is durable here.
    private var record: BlobRecord?
    /// Those who wait while it is being finished.
    private var waiting: [Answer<UploadState>] = []
    private var finished: UploadState?
    private var isDropped = false

    init(
        _ blob: BlobID, _ terms: UploadTerms, _ reservation: MediaQuota.Reservation,
        bounds: [UInt64] = [0]
    ) {
        self.blob = blob
        self.terms = terms
        self.reservation = reservation
        self.bounds = bounds
    }

    private var offset: UInt64 { bounds.last ?? 0 }

    private func part(at offset: UInt64) -> BlobHash { BlobName.part(blob, offset + 1).hash }

    private func run<Value>(
        on node: ChatNode, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable () throws -> Void
    ) {
        node.onBlobLane(at: Int(truncatingIfNeeded: blob.low), orRefuse: answer, body)
    }

    // MARK: Requests

    func create(on node: ChatNode, answer: @escaping Answer<UploadState>) {
        run(on: node, orRefuse: answer) { [self] in
            try node.resumables.add(self)
            do {
                try store(terms.encoded(), as: BlobName.part(blob, 0).hash, node)
            } catch {
                drop(node)
                throw error
            }
            settle(node, answer)
        }
    }

    func open(on node: ChatNode, answer: @escaping Answer<any ResumePort>) {
        run(on: node, orRefuse: answer) { [self] in
            let seat = try node.quotas.uploads.take(by: terms.user)
            settle(node) { [self] result in
                answer(result.map { Resumption(node: node, upload: self, seat: seat, state: $0) })
            }
        }
    }

    func append(
        _ bytes: [UInt8], at start: UInt64, on node: ChatNode, answer: @escaping Answer<UploadState>
    ) {
        run(on: node, orRefuse: answer) { [self] in
            guard start == offset else { throw ServiceError.otherOffset(offset) }
            guard UInt64(bytes.count) <= terms.size - offset else { throw ServiceError.beyondEnd }
            if !bytes.isEmpty, !isDropped {
                guard bounds.count <= Self.smallPartsMax + offset / Self.partBytesMin else {
                    throw ServiceError(
                        .invalidArgument, "too many small pieces: begin again, with 64 KiB or more")
                }
                try node.requireRoom(for: UInt64(bytes.count))
                try store(bytes, as: part(at: offset), node)
                bounds.append(offset + UInt64(bytes.count))
            }
            settle(node, answer)
        }
    }

    func cancel(on node: ChatNode, answer: @escaping Answer<Void>) {
        run(on: node, orRefuse: answer) { [self] in
            guard waiting.isEmpty else {
                throw ServiceError(
                    .unavailable, "the upload is being finished", retryAfterMs: 1_000)
            }
            drop(node)
            answer(.success(()))
        }
    }

    private func store(_ bytes: [UInt8], as name: BlobHash, _ node: ChatNode) throws {
        let writer = try node.blobs.begin()
        try writer.append(bytes)
        _ = try writer.finish(as: name)
    }

    private func drop(_ node: ChatNode) {
        if isDropped { return }
        isDropped = true
        node.blobs.remove(BlobName.part(blob, 0).hash)
        // A start finds removed parts again until they are compacted. Empty terms then say that
        // the upload is over. Of a finished one the rows say so.
        if finished == nil, (try? store([], as: BlobName.part(blob, 0).hash, node)) != nil {
            node.resumables.noteCancelled(blob)
        }
        for offset in bounds.dropLast() { node.blobs.remove(part(at: offset)) }
        node.resumables.remove(blob)
        reservation.release()
    }

    // MARK: Finishing

    /// Says how far it is. Clients take an offset at the end for success, so that is only said of a
    /// registered file.
    private func settle(_ node: ChatNode, _ answer: @escaping Answer<UploadState>) {
        if let finished { return answer(.success(finished)) }
        if isDropped { return answer(.failure(Self.unknown)) }
        guard offset == terms.size else {
            let state = UploadState(
                blob: blob, size: terms.size, offset: offset, expiresAtMs: terms.expiresAtMs,
                metadata: terms.request.metadata)
            return answer(.success(state))
        }
        waiting.append(answer)
        if waiting.count == 1 { assemble(nil, from: 0, node) }
    }

    /// One part a job, so that other uploads go on.
    private func assemble(_ sink: UploadSink?, from index: Int, _ node: ChatNode) {
        let end: Answer<BlobView> = { [self] in self.end($0, node) }
        run(on: node, orRefuse: end) { [self] in
            if let record, node.blobs.contains(record.name) {
                return node.publish(record, answer: end)
            }
            let sink = try sink ?? UploadSink(terms.request, into: node.blobs)
            if index < bounds.count - 1 {
                try node.requireRoom(for: terms.size - bounds[index])
                try sink.append(readPart(index, node))
                return assemble(sink, from: index + 1, node)
            }
            let made = try sink.finish(as: blob, by: terms.user)
            record = made
            node.publish(made, answer: end)
        }
    }

    /// The client sends a corrupt part again, and those after it.
    private func readPart(_ index: Int, _ node: ChatNode) throws -> [UInt8] {
        do {
            return try node.blobs.bytes(part(at: bounds[index]))
        } catch {
            // Swift 6.3 crashes on `catch .corrupt` when it optimizes with assertions.
            guard case .corrupt = error else { throw error }
            for offset in bounds[index...] { node.blobs.remove(part(at: offset)) }
            bounds.removeSubrange((index + 1)...)
            throw ServiceError.otherOffset(offset)
        }
    }

    /// After a refusal that may pass, the next request tries again.
    private func end(_ result: Result<BlobView, ServiceError>, _ node: ChatNode) {
        let again: Answer<Void> = { [self] _ in
            node.later(after: .seconds(1)) { [self] in end(result, node) }
        }
        run(on: node, orRefuse: again) { [self] in
            let state = result.map(UploadState.init)
            switch state {
            case .success(let state):
                finished = state
                drop(node)
            case .failure(let error): if error.code == .invalidArgument { drop(node) }
            }
            for answer in exchange(&waiting, with: []) { answer(state) }
        }
    }
}
