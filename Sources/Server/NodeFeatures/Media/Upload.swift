import BlobStore
import ChatMedia
import ChatModel
import NodeCore
import Session
import Synchronization

/// An upload in one request. Its pieces go to the sink on a blob lane, one at a time.
final class Upload: UploadPort {
    /// An upload with its last bytes, and who waits for it.
    struct Ending: Sendable {
        fileprivate let upload: Upload
        fileprivate let last: [UInt8]
        fileprivate let answer: Answer<BlobView>
    }

    private static let over = ServiceError(.conflict, "the upload is over")

    private let writer: UploadWriter
    private let sink: UploadSink
    private let seat: UploadSeats.Seat
    private let reservation: MediaQuota.Reservation
    private let isGuest: Bool
    private let isOver = Atomic(false)

    init(
        _ writer: UploadWriter, _ sink: UploadSink, _ seat: UploadSeats.Seat,
        _ reservation: MediaQuota.Reservation, isGuest: Bool
    ) {
        self.writer = writer
        self.sink = sink
        self.seat = seat
        self.reservation = reservation
        self.isGuest = isGuest
    }

    deinit { abandon() }

    func append(_ bytes: [UInt8], answer: @escaping Answer<Void>) {
        writer.onBlobLane(orRefuse: answer) { [self] in
            guard !isOver.load(ordering: .relaxed) else { throw Self.over }
            try admit(bytes)
            try sink.append(bytes)
            answer(.success(()))
        }
    }

    func finish(with last: [UInt8], answer: @escaping Answer<BlobView>) {
        let end: Answer<BlobView> = { [seat, reservation] result in
            seat.giveBack()
            reservation.release()
            answer(result)
        }
        if writer.blobs.isShort(sink.sentBytes + UInt64(last.count)) {
            let ending = Ending(upload: self, last: last, answer: end)
            return writer.addToBatch(ending, bytes: Int(sink.sentBytes) + last.count, orRefuse: end)
        }
        writer.onBlobLane(orRefuse: end) { [self] in
            try complete(with: last)
            let record = sink.record(of: writer.newBlobID(), by: reservation.user)
            writer.onSyncLane(orRefuse: end) { [self] in
                try sink.sync(record)
                publish(record, answer: end)
            }
        }
    }

    /// Finishes short uploads together: one write and one sync make all durable, and their records
    /// reach the log at once. An upload that is refused fails alone.
    static func finish(_ batch: [Ending]) {
        guard let writer = batch.first?.upload.writer else { return }
        func succeeds(_ ending: Ending, _ step: (Upload) throws -> Void) -> Bool {
            do {
                try step(ending.upload)
                return true
            } catch {
                ending.answer(.failure(writer.blobFailure(error)))
                return false
            }
        }
        let staged = zip(batch, writer.newBlobIDs(count: batch.count)).filter { ending, _ in
            succeeds(ending) { try $0.complete(with: ending.last) }
        }
        do {
            try UploadSink.stage(staged.map { ($0.upload.sink, $1) }, in: writer.blobs)
        } catch {
            let failure = writer.blobFailure(error)
            for (ending, _) in staged { ending.answer(.failure(failure)) }
            return
        }
        let hashed = staged.map { ending, blob in
            (ending, ending.upload.sink.record(of: blob, by: ending.upload.reservation.user))
        }
        let durable = hashed.filter { ending, record in
            succeeds(ending) { try $0.sink.sync(record) }
        }
        for (ending, record) in durable { ending.upload.publish(record, answer: ending.answer) }
    }

    private func complete(with last: [UInt8]) throws {
        guard !isOver.exchange(true, ordering: .relaxed) else { throw Self.over }
        do {
            if !last.isEmpty { try admit(last) }
        } catch {
            sink.abandon()
            throw error
        }
        try sink.complete(with: last)
    }

    private func publish(_ record: BlobRecord, answer: @escaping Answer<BlobView>) {
        writer.publish(record, mayBeGuest: isGuest, answer: answer) { [writer] in
            writer.blobs.remove(record.name)
        }
    }

    /// Throws unless the limit, the quota and the disk allow these bytes, too.
    private func admit(_ bytes: [UInt8]) throws {
        let total = sink.sentBytes + UInt64(bytes.count)
        try writer.requireAllowed(size: total)
        try reservation.grow(to: total)
        try writer.requireRoom(for: UInt64(bytes.count))
    }

    func abandon() {
        guard !isOver.exchange(true, ordering: .relaxed) else { return }
        seat.giveBack()
        reservation.release()
        writer.abandon(sink)
    }
}
