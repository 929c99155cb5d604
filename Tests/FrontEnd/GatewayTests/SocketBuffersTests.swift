import NIOCore
import Testing

@testable import Gateway

@Suite struct SocketBuffersTests {
    @Test("A burst is read in large pieces, and SwiftNIO keeps only the small buffer")
    func burst() {
        var pool = NIOPooledRecvBufferAllocator(
            capacity: Int(SocketBuffers.readsPerTurn),
            recvAllocator: SocketBuffers(keptBytes: 1_024, burstBytes: 16_384))
        let capacities = [300, 1_024, 16_384, 2_000, 300, 300].map { bytes in
            let (_, capacity) = pool.buffer(allocator: ByteBufferAllocator()) { $0.capacity }
            pool.record(actualReadBytes: bytes)
            return capacity
        }
        #expect(capacities == [1_024, 1_024, 16_384, 16_384, 16_384, 1_024])
        #expect(pool.count == 1)
    }
}
