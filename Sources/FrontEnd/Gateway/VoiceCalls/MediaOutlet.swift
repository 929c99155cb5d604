import NIOCore
import Synchronization

/// Takes packets for one connection from any thread. All that come before the connection's event
/// loop has its turn leave in one write, and those that would have to wait are dropped.
final class MediaOutlet: Sendable {
    /// What may wait for the event loop: about one key frame.
    private static let pendingBytesMax: Int = 128 << 10

    private let channel: any Channel
    private let pending = Mutex<ByteBuffer?>(nil)

    init(_ channel: any Channel) { self.channel = channel }

    /// `fill` writes a packet of `count` bytes. False if there is no room for it.
    func send(_ count: Int, _ fill: (UnsafeMutableRawBufferPointer) -> Void) -> Bool {
        guard channel.isWritable else { return false }
        let before = pending.withLock { pending -> Int? in
            let before = pending?.readableBytes ?? 0
            guard before + count <= Self.pendingBytesMax else { return nil }
            if pending == nil { pending = channel.allocator.buffer(capacity: count) }
            pending?.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { bytes in
                fill(UnsafeMutableRawBufferPointer(rebasing: bytes[..<count]))
                return count
            }
            return before
        }
        if before == 0 { channel.eventLoop.execute { self.flush() } }
        return before != nil
    }

    /// Closes the connection behind what was sent.
    func close() {
        channel.eventLoop.execute { [self] in
            flush()
            channel.abort()
        }
    }

    private func flush() {
        if let bytes = pending.withLock({ $0.take() }) {
            channel.writeAndFlush(bytes, promise: nil)
        }
    }
}
