import Platform
import SimulatedPlatform
import Testing

@testable import BlobStore

/// Reads that an event loop may make.
@Suite struct CachedReadTests {
    private let disk = SimulatedFileSystem()
    private let store: BlobStore

    init() throws { store = try BlobWorld.open(disk) }

    private func read(_ number: UInt64, _ range: Range<Int>) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: range.count)
        let isRead = bytes.withUnsafeMutableBytes {
            var target = $0.mutableBytes
            return store.readIfCached(
                BlobWorld.hash(number), into: &target, at: UInt64(range.lowerBound))
        }
        return isRead ? bytes : nil
    }

    /// Stores a blob and opens its volume.
    @discardableResult
    private func put(_ number: UInt64, count: Int) throws -> BlobLocation {
        let location = try BlobWorld.put(store, number, count: count)
        _ = try store.bytes(BlobWorld.hash(number))
        return location
    }

    @Test("Whole pages are read", arguments: [1, 65_535, 65_536, 65_537, 131_072, 400_000])
    func pages(count: Int) throws {
        try put(1, count: count)
        let bytes = BlobWorld.bytes(1, count)
        for start in stride(from: 0, to: count, by: 65_536) {
            for end in [min(count, start + 65_536), count] {
                #expect(read(1, start..<end) == Array(bytes[start..<end]))
            }
        }
    }

    @Test("Parts of pages, and bytes beyond the end, are left to the other read")
    func parts() throws {
        try put(1, count: 100_000)
        for range in [1..<65_537, 0..<1_000, 0..<131_072, 65_536..<100_001, 131_072..<131_073] {
            #expect(read(1, range) == nil, "\(range)")
        }
    }

    @Test(
        "No damaged page is returned, and the other read reports it",
        arguments: [0, 65_535, 65_536, 65_543, 65_544, 100_015])
    func damage(offset: Int) throws {
        let location = try put(1, count: 100_000)
        disk.flipBit(
            store.files.path(location.volume),
            offset: Int(location.offset) + BlobFormat.headerBytes + offset, bit: 3)
        #expect(read(1, 0..<100_000) == nil)
        #expect(throws: BlobError.self) { try store.bytes(BlobWorld.hash(1)) }
        #expect(!store.contains(BlobWorld.hash(1)))
    }

    @Test("A closed volume is not opened, a moved blob is found, and a removed one is not")
    func places() throws {
        let location = try BlobWorld.put(store, 1, count: 500)
        #expect(read(1, 0..<500) == nil)
        try put(2, count: 700)
        #expect(read(1, 0..<500) == BlobWorld.bytes(1, 500))
        store.remove(BlobWorld.hash(1))
        #expect(read(1, 0..<500) == nil)
        #expect(try store.compact(location.volume, bytesMax: .max).isGone)
        try put(3, count: 1)
        #expect(read(2, 0..<700) == BlobWorld.bytes(2, 700))
    }
}
