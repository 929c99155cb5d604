import ChatModel
import Session

/// An open file of a ``FakeNode``.
final class FakeBlob: BlobPort {
    let view: BlobView
    let expiresAtMs: Milliseconds?
    private let node: FakeNode
    private let bytes: [UInt8]

    init(_ node: FakeNode, id: BlobID, type: String, bytes: [UInt8], expiresAtMs: Milliseconds?) {
        view = BlobView(
            blob: id, url: "", size: UInt64(bytes.count), type: type, contentHash: [])
        self.node = node
        self.bytes = bytes
        self.expiresAtMs = expiresAtMs
    }

    deinit { node.change { $0.closedBlobs += 1 } }

    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        node.change { $0.readEnd = max($0.readEnd, range.upperBound) }
        let isDamaged = range.upperBound > node.seen { $0.damagedFrom }
        let part = Array(bytes[Int(range.lowerBound)..<Int(range.upperBound)])
        Task { answer(isDamaged ? .failure(ServiceError(.internal, "damaged")) : .success(part)) }
    }
}
