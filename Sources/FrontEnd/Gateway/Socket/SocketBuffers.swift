import NIOCore

/// The buffers that a WebSocket reads into.
///
/// SwiftNIO keeps a channel's buffers while the channel is idle, so large ones would cost memory
/// for each connection. Small ones cost a system call for every few frames. So a socket keeps one
/// small buffer, and borrows a large one for each read of a burst. That returns to the allocator as
/// soon as its frames are taken, and the loop's next read gets the same memory.
struct SocketBuffers: RecvByteBufferAllocator {
    /// SwiftNIO keeps as many buffers as it may read in one turn, and lets further ones go.
    static let readsPerTurn: UInt = 1
    /// A burst ends after so many short reads in a row. If the first one ended it, a client that
    /// writes a few frames at a time would have each write read in two turns.
    private static let shortReadsMax: Int = 8

    private let keptBytes: Int
    private let burstBytes: Int
    private var shortReadsLeft: Int = 0

    private var isInBurst: Bool { shortReadsLeft > 0 }

    init(keptBytes: Int, burstBytes: Int) {
        self.keptBytes = keptBytes
        self.burstBytes = burstBytes
    }

    func buffer(allocator: ByteBufferAllocator) -> ByteBuffer {
        allocator.buffer(capacity: isInBurst ? burstBytes : keptBytes)
    }

    mutating func record(actualReadBytes: Int) -> Bool {
        shortReadsLeft =
            actualReadBytes >= keptBytes ? Self.shortReadsMax : max(0, shortReadsLeft - 1)
        return isInBurst
    }

    /// Without a size, SwiftNIO asks for a new buffer instead of enlarging the one that it keeps.
    func nextBufferSize() -> Int? { isInBurst ? nil : keptBytes }
}
