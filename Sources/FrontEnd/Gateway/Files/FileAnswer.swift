import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import NIOHTTP1
import NIOHTTPTypesHTTP1
import Session
import WireProtocol

/// The answer to a transfer of a file: its head, and a chain of pieces that are read one by one.
struct FileAnswer: Sendable {
    /// Bytes of the body that are read and checked.
    struct Piece: Sendable {
        let bytes: ByteBuffer
        /// What follows them; nil at the end.
        let rest: Rest?
    }

    /// The part of the body that is not read yet.
    struct Rest: Sendable {
        let port: any BlobPort
        let range: Range<UInt64>

        /// The bytes of the next piece. It ends at a multiple of its size, so that later pieces
        /// consist of whole pages.
        private func next(bytesMax: Int) -> Range<UInt64> {
            let size = UInt64(bytesMax)
            return range.prefix(Int(size - range.lowerBound % size))
        }

        /// Reads the next piece straight into its buffer, if that needs no waiting.
        func readIfCached() -> Piece? {
            let part = next(bytesMax: FileAnswer.pieceBytes)
            var bytes = ByteBufferAllocator().buffer(capacity: part.count)
            if part.isEmpty { return piece(bytes) }
            let count = bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: part.count) {
                var room = $0.mutableBytes
                var target = room._mutatingExtracting(first: part.count)
                return port.readIfCached(into: &target, at: part.lowerBound) ? part.count : 0
            }
            return count == 0 ? nil : piece(bytes)
        }

        /// Reads the next piece. It is copied on the thread that read it, not on the event loop.
        func read(bytesMax: Int = FileAnswer.pieceBytes, answer: @escaping Answer<Piece>) {
            let part = next(bytesMax: bytesMax)
            port.read(part) { result in
                answer(
                    result.flatMap { bytes in
                        bytes.count == part.count
                            ? .success(piece(ByteBuffer(bytes: bytes)))
                            : .failure(ServiceError(.internal, "the media ended early"))
                    })
            }
        }

        /// The piece that the first bytes of the range make.
        private func piece(_ bytes: ByteBuffer) -> Piece {
            let left = range.dropFirst(bytes.readableBytes)
            return Piece(bytes: bytes, rest: left.isEmpty ? nil : Rest(port: port, range: left))
        }
    }

    /// Bytes handed to the node, or read from it, at a time.
    static let pieceBytes = 256 << 10
    /// Read at a time while much waits in connections, so that more slow downloads fit the budget.
    static let smallPieceBytes: Int = pieceBytes / 4

    var head: HTTPResponseHead
    let first: Piece
}

extension FileAnswer {
    /// The answer to an upload that has succeeded.
    init(uploaded view: BlobView, _ encoding: WireEncoding) {
        let body = MediaCalls.body(of: view, encoding)
        let fields: HTTPHeaders = [
            "Content-Type": encoding.contentType, "Cache-Control": "no-store",
            "Content-Length": String(body.count),
        ]
        head = HTTPResponseHead(version: .http1_1, status: .created, headers: fields)
        first = Piece(bytes: ByteBuffer(bytes: body), rest: nil)
    }

    /// The problem document instead of the file.
    init(refusal: ServiceError) {
        head = HTTPResponseHead(Problem.response(refusal).head)
        first = Piece(bytes: Problem.body(of: refusal), rest: nil)
    }
}
