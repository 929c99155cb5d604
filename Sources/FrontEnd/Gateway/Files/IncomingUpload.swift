import ChatModel
import NIOCore
import Session

/// Hands the body of an upload to the node, from its connection's event loop. One piece fills while
/// the node works on the one before.
final class IncomingUpload {
    private enum State {
        /// The node checks the token and the limits.
        case opening
        case ready(any UploadPort)
        case writing(any UploadPort)
        /// The answer is given, or is the node's to give. Further bytes are dropped.
        case over
    }

    private let loop: any EventLoop
    private let answer: Answer<BlobView>
    private let madeRoom: () -> Void
    private var state = State.opening
    private var piece: [UInt8] = []
    private var missingBytes: UInt64

    /// Begins the upload. `answer` is called once, on any thread, and `madeRoom` on the loop
    /// whenever ``take(_:)`` may take more.
    init(
        _ request: UploadRequest, token: String, to node: any UploadsPort, on loop: any EventLoop,
        answer: @escaping Answer<BlobView>, madeRoom: @escaping () -> Void
    ) {
        self.loop = loop
        self.answer = answer
        self.madeRoom = madeRoom
        missingBytes = request.size ?? 0
        node.beginUpload(request, token: token, answer: resumption())
    }

    /// Takes as many of the bytes as there is room for, and leaves the others.
    func take(_ bytes: inout ByteBuffer) {
        while bytes.readableBytes > 0, piece.count < FileAnswer.pieceBytes {
            if case .over = state { return bytes.moveReaderIndex(to: bytes.writerIndex) }
            let room = min(FileAnswer.pieceBytes - piece.count, Int(clamping: missingBytes))
            let count = min(bytes.readableBytes, FileAnswer.pieceBytes - piece.count)
            if piece.capacity < piece.count + count {
                // Until the upload is admitted, its memory follows the bytes that have come.
                let trusted = if case .opening = state { piece.count + 2 * count } else { room }
                piece.reserveCapacity(piece.count + min(room, trusted))
            }
            bytes.readSlice(length: count)?.withUnsafeReadableBytes { piece.append(contentsOf: $0) }
            missingBytes -= min(missingBytes, UInt64(count))
            handOver()
        }
    }

    /// Refuses the upload and removes its bytes, unless it is over.
    func fail(_ error: ServiceError) {
        switch exchange(&state, with: .over) {
        case .over: return
        // A step is under way on a lane, and the upload is abandoned when it has ended.
        case .opening, .writing: break
        case .ready(let port): port.abandon()
        }
        piece = []
        answer(.failure(error))
    }

    private func handOver() {
        guard case .ready(let port) = state else { return }
        if missingBytes == 0 {
            state = .over
            port.finish(with: exchange(&piece, with: []), answer: answer)
        } else if piece.count == FileAnswer.pieceBytes {
            state = .writing(port)
            let resume = resumption()
            port.append(exchange(&piece, with: [])) { resume($0.map { port }) }
        }
    }

    /// The answer to a step of the node, which goes on on the loop.
    private func resumption() -> Answer<any UploadPort> {
        let bound = NIOLoopBound(self, eventLoop: loop)
        return { result in bound.eventLoop.execute { bound.value.resume(result) } }
    }

    private func resume(_ result: Result<any UploadPort, ServiceError>) {
        switch (result, state) {
        case (.success(let port), .over): port.abandon()
        case (.success(let port), _):
            state = .ready(port)
            handOver()
        case (.failure(let error), .writing(let port)):
            port.abandon()
            fail(error)
        case (.failure(let error), _): fail(error)
        }
        madeRoom()
    }
}
