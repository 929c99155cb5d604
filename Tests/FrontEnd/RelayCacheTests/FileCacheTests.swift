import Bytes
import ChatModel
import Platform
import Simulation
import Synchronization
import Testing

@testable import RelayCache

@Suite struct FileCacheTests {
    private struct Origin: FileOrigin {
        static let content = (0..<100_000).map { UInt8($0 % 251) }
        var isAllowed = true

        func authorize(answer: @escaping Answer<UInt64>) {
            answer(isAllowed ? .success(100_000) : .failure(.accountClosed))
        }

        func fetch(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
            answer(
                .success(Array(Self.content.dropFirst(Int(range.lowerBound)).prefix(range.count))))
        }
    }

    private let files = SimulatedFileSystem(seed: 1)
    private let scheduler = SimulatedScheduler(seed: 1)

    private func key(_ number: UInt64) -> PieceRing.Key {
        .init(blob: BlobID(high: 1, low: number), start: 0)
    }

    /// How many of these clients, who ask at once, get the end of the file.
    private func served(_ origins: [Origin], by cache: FileCache) -> Int {
        let count = Mutex(0)
        for origin in origins {
            cache.open(key(1).blob, at: origin) { download in
                try? download.get().read(at: 70_000) { bytes in
                    if bytes == .success(Array(Origin.content[70_000...])) {
                        count.withLock { $0 += 1 }
                    }
                }
            }
        }
        scheduler.runUntilIdle()
        return count.withLock { $0 }
    }

    @Test("A file is fetched once, given only to those who may have it, and dropped when unread")
    func life() throws {
        let cache = try FileCache(
            at: "/cache/ring", megabytes: 1, files: files, lane: scheduler.lane("cache"),
            clock: scheduler.clock
        ) { _ in }
        #expect(served([Origin(), Origin()], by: cache) == 2)
        scheduler.advance(by: .seconds(20 * 60))
        #expect(served([Origin(), Origin(isAllowed: false)], by: cache) == 1)
        scheduler.advance(by: .seconds(20 * 60))
        #expect(cache.figures.fetchedBytes == 100_000 && cache.figures.heldBytes == 100_000)
        scheduler.advance(by: .seconds(10 * 60))
        #expect(cache.figures.heldBytes == 0)
        #expect(try files.list("/cache").isEmpty)
    }

    @Test(
        "The ring keeps its size and its newest pieces, and leaves only zeros",
        arguments: [1, 2] as [UInt64])
    func ring(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let file = try files.open("/ring", .create)
        var ring = PieceRing(file, capacity: 5_000)
        var added: [[UInt8]] = []
        for number in 0..<200 as Range<UInt64> {
            added.append(
                [UInt8](repeating: UInt8(number + 1), count: 1 + Int(random.next() % 1_000)))
            try ring.add(added[Int(number)], as: key(number), nowMs: 0)
            let pages = (0...number).compactMap { ring.page(0, of: key($0), nowMs: 0) }
            #expect(pages == Array(added.suffix(max(4, pages.count))))
        }
        let size = try file.size()
        ring.dropUnread(sinceMs: 0)
        #expect(size <= 5_000 && ring.bytes == 0)
        #expect(Set(try file.read(Int(size), at: 0)) == [0])
    }

    @Test("A damaged page is not served")
    func damage() throws {
        let file = try files.open("/ring", .create)
        var ring = PieceRing(file, capacity: 5_000)
        try ring.add([1, 2, 3], as: key(1), nowMs: 0)
        try file.write([9], at: 1)
        let page = ring.page(0, of: key(1), nowMs: 0)
        #expect(page == nil && ring.bytes == 0)
    }
}
