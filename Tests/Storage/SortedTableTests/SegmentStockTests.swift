import Testing

@testable import SortedTable

@Suite("The stock of the cache's segments")
struct SegmentStockTests {
    @Test("reuses what lies within its budget, and keeps nothing of what lies beyond")
    func keepsItsBudget() {
        let stock = SegmentStock(budgetBytes: 16 << 20, segmentBytes: 1 << 20)
        let segments = (0..<20).map { _ in stock.take(100) }
        #expect(Set(segments.map(\.address)).count == 20)
        for segment in segments {
            segment.header.pointee.used = 1 << 20
            stock.giveBack(segment)
        }
        let again = (0..<16).map { _ in stock.take(100) }
        #expect(Set(again.map(\.address)) == Set(segments.prefix(16).map(\.address)))
        #expect(again.allSatisfy { $0.header.pointee.used == CacheSegment.headerBytes })
    }

    @Test("gives a large block a segment of its own size, for which free ones give their memory up")
    func servesLargeBlocks() {
        let stock = SegmentStock(budgetBytes: 16 << 20, segmentBytes: 1 << 20)
        let (free, used) = (stock.take(100), stock.take(100))
        for small in [free, used] {
            small.memory.storeBytes(of: 7, toByteOffset: 800, as: Int.self)
        }
        stock.giveBack(free)
        let segment = stock.take(3 << 20)
        #expect([free, used].map { $0.memory.load(fromByteOffset: 800, as: Int.self) } == [0, 7])
        #expect(segment.header.pointee.capacity == 3 << 20)
        stock.giveBack(segment)
    }
}
