import ChatModel
import Session

/// An open file of a ``FakeNode``.
final class FakeBlob: BlobPort {
    let view: BlobView
    let expiresAtMs: Milliseconds?
    private let node: FakeNode
    private let bytes: [UInt8]
    private let epoch: Int?

    init(_ node: FakeNode, id: BlobID, type: String, bytes: [UInt8], expiresAtMs: Milliseconds?) {
        view = BlobView(
            blob: id, url: "", size: UInt64(bytes.count), type: type, contentHash: [])
        epoch = node.seen { $0.linkEpoch }
        self.node = node
        self.bytes = bytes
        self.expiresAtMs = expiresAtMs
    }

    deinit { node.change { $0.closedBlobs += 1 } }

    var isCurrent: Bool { epoch != nil && epoch == node.seen { $0.linkEpoch } }

    func confirm(_ next: @escaping @Sendable (ServiceError?) -> Void) {
        next(node.seen { $0.barrierRefusal })
    }

    func readIfCached(into target: inout MutableRawSpan, at offset: UInt64) -> Bool {
        let end = offset + UInt64(target.byteCount)
        guard node.seen({ $0.arePagesCached && end <= $0.damagedFrom }), offset % 65_536 == 0 else {
            return false
        }
        node.change { $0.cachedReads += 1 }
        target.withUnsafeMutableBytes { $0.copyBytes(from: bytes[Int(offset)..<Int(end)]) }
        return true
    }

    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        node.change { $0.readEnd = max($0.readEnd, range.upperBound) }
        node.change { $0.lastReadBytes = range.count }
        let isDamaged = range.upperBound > node.seen { $0.damagedFrom }
        let part = Array(bytes[Int(range.lowerBound)..<Int(range.upperBound)])
        Task { answer(isDamaged ? .failure(ServiceError(.internal, "damaged")) : .success(part)) }
    }
}
