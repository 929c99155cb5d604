import ChatModel
import Session
import Synchronization

/// An upload that ends in the memory of a ``FakeNode``.
final class FakeUpload: UploadPort {
    private let node: FakeNode
    private let type: String
    private let bytes = Mutex<[UInt8]>([])

    init(_ node: FakeNode, type: String) {
        self.node = node
        self.type = type
    }

    func append(_ more: [UInt8], answer: @escaping Answer<Void>) {
        bytes.withLock { $0 += more }
        Task { answer(.success(())) }
    }

    func finish(with last: [UInt8], answer: @escaping Answer<BlobView>) {
        let content = bytes.withLock { $0 + last }
        let id = BlobID(
            high: 0x0042_0000_0000_8000, low: 0x8000_0000_0000_0000 | UInt64(content.count))
        node.state.withLock { $0.blobs[id] = (type, content) }
        let view = BlobView(
            blob: id,
            url: FakeLinks().url(
                for: id, in: .message(FakeNode.conversation, 1)),
            size: UInt64(content.count), type: type,
            contentHash: Array(repeating: 0xAB, count: 32))
        Task { answer(.success(view)) }
    }

    func abandon() { node.state.withLock { $0.abandoned += 1 } }
}
