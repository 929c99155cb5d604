import BlobStore
import ChatMedia
import ChatModel
import Platform
import Session
import Synchronization

/// An upload in one request. Its pieces go to the sink on a blob lane, one at a time.
final class Upload: UploadPort {
    private static let over = ServiceError(.conflict, "the upload is over")

    private let node: ChatNode
    private let sink: UploadSink
    private let seat: UploadSeats.Seat
    private let reservation: MediaQuota.Reservation
    private let isOver = Atomic(false)

    init(
        _ node: ChatNode, _ sink: UploadSink, _ seat: UploadSeats.Seat,
        _ reservation: MediaQuota.Reservation
    ) {
        self.node = node
        self.sink = sink
        self.seat = seat
        self.reservation = reservation
    }

    deinit { abandon() }

    func append(_ bytes: [UInt8], answer: @escaping Answer<Void>) {
        node.onBlobLane(orRefuse: answer) { [self] in
            guard !isOver.load(ordering: .relaxed) else { throw Self.over }
            let total = sink.sentBytes + UInt64(bytes.count)
            guard total <= node.configuration.limits.mediaBytes else { throw node.tooLarge }
            try reservation.grow(to: total)
            try node.requireRoom(for: UInt64(bytes.count))
            try sink.append(bytes)
            answer(.success(()))
        }
    }

    func finish(answer: @escaping Answer<BlobView>) {
        let end: Answer<BlobView> = { [seat, reservation] result in
            seat.giveBack()
            reservation.release()
            answer(result)
        }
        node.onBlobLane(orRefuse: end) { [self] in
            guard !isOver.exchange(true, ordering: .relaxed) else { throw Self.over }
            let blob = BlobID(hash: node.seams.random.bytes(16))
            let record = try sink.finish(as: blob, by: reservation.user)
            node.publish(record, answer: end) { [node] in node.blobs.remove(record.name) }
        }
    }

    func abandon() {
        guard !isOver.exchange(true, ordering: .relaxed) else { return }
        seat.giveBack()
        reservation.release()
        // Giving up removes a file; when the lanes are full, the writer's own end does it.
        _ = node.blobLanes.run { [sink] in sink.abandon() }
    }
}
