import NIOCore
import Testing

@testable import Gateway

@Suite struct SocketBuffersTests {
    @Test("A burst is read in large pieces, and SwiftNIO keeps only the small buffer")
    func burst() {
        var pool = NIOPooledRecvBufferAllocator(
            capacity: Int(SocketBuffers.readsPerTurn),
            recvAllocator: SocketBuffers(keptBytes: 1_024, burstBytes: 16_384))
        let reads = [300, 1_024, 400, 16_384] + Array(repeating: 300, count: 9)
        let capacities = reads.map { bytes in
            let (_, capacity) = pool.buffer(allocator: ByteBufferAllocator()) { $0.capacity }
            pool.record(actualReadBytes: bytes)
            return capacity
        }
        let expected: [Int] = [1_024, 1_024] + Array(repeating: 16_384, count: 10) + [1_024]
        #expect(capacities == expected)
        #expect(pool.count == 1)
    }
}
