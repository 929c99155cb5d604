import BlobStore
import ChatMedia
import ChatModel
import NodeCore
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
    private let writer: UploadWriter
    /// The list that holds this upload while it is unfinished; nil once the node is gone.
    private weak let list: ResumableUploads?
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
        bounds: [UInt64] = [0], writer: UploadWriter, list: ResumableUploads
    ) {
        self.blob = blob
        self.terms = terms
        self.reservation = reservation
        self.bounds = bounds
        self.writer = writer
        self.list = list
    }

    private var offset: UInt64 { bounds.last ?? 0 }

    private func part(at offset: UInt64) -> BlobHash { BlobName.part(blob, offset + 1).hash }

    private func run<Value>(
        orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable () throws -> Void
    ) {
        writer.onBlobLane(at: Int(truncatingIfNeeded: blob.low), orRefuse: answer, body)
    }

    // MARK: Requests

    func create(answer: @escaping Answer<UploadState>) {
        run(orRefuse: answer) { [self] in
            try list?.add(self)
            do {
                try store(terms.encoded(), as: BlobName.part(blob, 0).hash)
            } catch {
                drop()
                throw error
            }
            settle(answer)
        }
    }

    func open(taking seats: UploadSeats, answer: @escaping Answer<any ResumePort>) {
        run(orRefuse: answer) { [self] in
            let seat = try seats.take(by: terms.user)
            settle { [self] result in
                answer(result.map { Resumption(upload: self, seat: seat, state: $0) })
            }
        }
    }

    func append(
        _ bytes: [UInt8], at start: UInt64, answer: @escaping Answer<UploadState>
    ) {
        run(orRefuse: answer) { [self] in
            guard start == offset else { throw ServiceError.otherOffset(offset) }
            guard UInt64(bytes.count) <= terms.size - offset else { throw ServiceError.beyondEnd }
            if !bytes.isEmpty, !isDropped {
                guard bounds.count <= Self.smallPartsMax + offset / Self.partBytesMin else {
                    throw ServiceError(
                        .invalidArgument, "too many small pieces: begin again, with 64 KiB or more")
                }
                try writer.requireRoom(for: UInt64(bytes.count))
                try store(bytes, as: part(at: offset))
                bounds.append(offset + UInt64(bytes.count))
            }
            settle(answer)
        }
    }

    func cancel(answer: @escaping Answer<Void>) {
        run(orRefuse: answer) { [self] in
            guard waiting.isEmpty else {
                throw ServiceError(
                    .unavailable, "the upload is being finished", retryAfterMs: 1_000)
            }
            drop()
            answer(.success(()))
        }
    }

    private func store(_ bytes: [UInt8], as name: BlobHash) throws {
        let part = try writer.blobs.begin()
        try part.append(bytes)
        _ = try part.finish(as: name)
    }

    private func drop() {
        if isDropped { return }
        isDropped = true
        writer.blobs.remove(BlobName.part(blob, 0).hash)
        // A start finds removed parts again until they are compacted. Empty terms then say that
        // the upload is over. Of a finished one the rows say so.
        if finished == nil, (try? store([], as: BlobName.part(blob, 0).hash)) != nil {
            list?.noteCancelled(blob)
        }
        for offset in bounds.dropLast() { writer.blobs.remove(part(at: offset)) }
        list?.remove(blob)
        reservation.release()
    }

    // MARK: Finishing

    /// Says how far it is. Clients take an offset at the end for success, so that is only said of a
    /// registered file.
    private func settle(_ answer: @escaping Answer<UploadState>) {
        if let finished { return answer(.success(finished)) }
        if isDropped { return answer(.failure(Self.unknown)) }
        guard offset == terms.size else {
            let state = UploadState(
                blob: blob, size: terms.size, offset: offset, expiresAtMs: terms.expiresAtMs,
                metadata: terms.request.metadata)
            return answer(.success(state))
        }
        waiting.append(answer)
        if waiting.count == 1 { assemble(nil, from: 0) }
    }

    /// One part a job, so that other uploads go on.
    private func assemble(_ sink: UploadSink?, from index: Int) {
        let end: Answer<BlobView> = { [self] in self.end($0) }
        run(orRefuse: end) { [self] in
            if let record, writer.blobs.contains(record.name) {
                return writer.publish(record, answer: end)
            }
            let sink = try sink ?? UploadSink(terms.request, into: writer.blobs)
            if index < bounds.count - 1 {
                try writer.requireRoom(for: terms.size - bounds[index])
                try sink.append(readPart(index))
                return assemble(sink, from: index + 1)
            }
            try sink.complete()
            let made = sink.record(of: blob, by: terms.user)
            try sink.sync(made)
            record = made
            writer.publish(made, answer: end)
        }
    }

    /// The client sends a corrupt part again, and those after it.
    private func readPart(_ index: Int) throws -> [UInt8] {
        do {
            return try writer.blobs.bytes(part(at: bounds[index]))
        } catch {
            // Swift 6.3 crashes on `catch .corrupt` when it optimizes with assertions.
            guard case .corrupt = error else { throw error }
            for offset in bounds[index...] { writer.blobs.remove(part(at: offset)) }
            bounds.removeSubrange((index + 1)...)
            throw ServiceError.otherOffset(offset)
        }
    }

    /// After a refusal that may pass, the next request tries again.
    private func end(_ result: Result<BlobView, ServiceError>) {
        let again: Answer<Void> = { [self] _ in
            writer.retryLater { [self] in end(result) }
        }
        run(orRefuse: again) { [self] in
            let state = result.map(UploadState.init)
            switch state {
            case .success(let state):
                finished = state
                drop()
            case .failure(let error): if error.code == .invalidArgument { drop() }
            }
            for answer in exchange(&waiting, with: []) { answer(state) }
        }
    }
}
