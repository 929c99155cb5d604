import BlobStore
import ChatMedia
import ChatModel
import NodeCore
import Session
import Synchronization

/// An upload in one request. Its pieces go to the sink on a blob lane, one at a time.
final class Upload: UploadPort {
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
            try take(bytes)
            answer(.success(()))
        }
    }

    func finish(with last: [UInt8], answer: @escaping Answer<BlobView>) {
        let end: Answer<BlobView> = { [seat, reservation] result in
            seat.giveBack()
            reservation.release()
            answer(result)
        }
        writer.onBlobLane(orRefuse: end) { [self] in
            guard !isOver.exchange(true, ordering: .relaxed) else { throw Self.over }
            do {
                if !last.isEmpty { try take(last) }
            } catch {
                sink.abandon()
                throw error
            }
            let (record, sharesSync) = try sink.stage(as: writer.newBlobID(), by: reservation.user)
            writer.onSyncLane(isShared: sharesSync, orRefuse: end) { [self] in
                try sink.sync(record)
                writer.publish(record, mayBeGuest: isGuest, answer: end) { [writer] in
                    writer.blobs.remove(record.name)
                }
            }
        }
    }

    private func take(_ bytes: [UInt8]) throws {
        let total = sink.sentBytes + UInt64(bytes.count)
        try writer.requireAllowed(size: total)
        try reservation.grow(to: total)
        try writer.requireRoom(for: UInt64(bytes.count))
        try sink.append(bytes)
    }

    func abandon() {
        guard !isOver.exchange(true, ordering: .relaxed) else { return }
        seat.giveBack()
        reservation.release()
        writer.abandon(sink)
    }
}
