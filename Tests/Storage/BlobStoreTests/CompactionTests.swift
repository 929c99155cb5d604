import Platform
import SimulatedPlatform
import TestSupport
import Testing

@testable import BlobStore

/// Removed blobs leave the disk, and no other blob is harmed on the way.
@Suite struct CompactionTests {
    private static let options = BlobStoreOptions(
        volumeBytes: 9000, sharedBytesMax: 4000, blobBytesMax: 1 << 20, openFilesMax: 2)
    private static let numbers = Array(0..<12 as Range<UInt64>)
    private static let kept = numbers.filter { $0 % 3 != 1 }

    /// Every fourth has a volume of its own.
    private static func bytes(_ number: UInt64) -> [UInt8] {
        BlobWorld.bytes(number, number % 4 == 3 ? 5_000 : 900 + Int(number) * 200)
    }

    private static func filled() throws -> SimulatedFileSystem {
        let disk = SimulatedFileSystem()
        let store = try BlobWorld.open(disk, options: options)
        for number in numbers { try BlobWorld.put(store, number, count: bytes(number).count) }
        try store.mark()
        return disk
    }

    /// Opens the store, removes what is not kept, and compacts, a blob at a time.
    @discardableResult
    private static func purge(
        _ disk: SimulatedFileSystem, _ effort: BlobStore.Effort = .thorough
    ) throws(BlobError) -> BlobStore {
        let store = try BlobWorld.open(disk, options: options)
        for number in numbers where !kept.contains(number) { store.remove(BlobWorld.hash(number)) }
        while let volume = store.volumes(worth: effort).first {
            _ = try store.compact(volume, bytesMax: 1)
        }
        return store
    }

    private static func isOnDisk(_ number: UInt64, _ disk: SimulatedFileSystem) -> Bool {
        disk.paths.contains { disk.contents($0)?.contains(bytes(number).prefix(16)) == true }
    }

    @Test("A crash at every operation loses no blob", arguments: CrashPlan.Moment.allCases)
    func everyOperation(_ moment: CrashPlan.Moment) throws {
        let filled = try Self.filled()
        for seed in 0..<(isLong ? 16 : 2) as Range<UInt64> {
            for index in 0... {
                let comment: Comment = "operation \(index) \(moment) seed \(seed)"
                let disk = filled.copy()
                disk.plan(CrashPlan(index: disk.operationCount + index, moment: moment, seed: seed))
                let isDone = (try? Self.purge(disk)) != nil
                disk.powerCycle(seed: seed &+ UInt64(index))
                let store = try Self.purge(disk)
                #expect(store.corruption.isEmpty && store.garbageBytes == 0, comment)
                for number in Self.numbers {
                    let found = try? store.bytes(BlobWorld.hash(number))
                    let isKept = Self.kept.contains(number)
                    #expect(found == (isKept ? Self.bytes(number) : nil), comment)
                    #expect(Self.isOnDisk(number, disk) == isKept, comment)
                }
                if isDone { break }
            }
        }
    }

    @Test("A flipped bit is never copied as sound, and its volume stays until the blob is replaced")
    func bitFlips() throws {
        let filled = try Self.filled()
        for path in filled.paths.map({ "/\($0)" }) {
            for offset in stride(from: 0, to: filled.contents(path)?.count ?? 0, by: 61) {
                let disk = filled.copy()
                disk.flipBit(path, offset: offset, bit: offset % 8)
                _ = try? Self.purge(disk)
                let store = try BlobWorld.open(disk, options: Self.options)
                let lost = Self.kept.filter { number in
                    let found = try? store.bytes(BlobWorld.hash(number))
                    #expect(found ?? Self.bytes(number) == Self.bytes(number), "\(path) \(offset)")
                    return found == nil
                }
                #expect(lost.count <= 1, "\(path) \(offset)")
                #expect(lost.isEmpty || disk.contents(path) != nil, "\(path) \(offset)")
                for number in lost {
                    try BlobWorld.put(store, number, count: Self.bytes(number).count)
                }
                let mended = try Self.purge(disk, .withDamaged)
                #expect(mended.hashes == Self.kept.map(BlobWorld.hash).sorted())
                #expect(try BlobWorld.open(disk).corruption.isEmpty, "\(path) \(offset)")
            }
        }
    }

    @Test("A little garbage waits for a thorough round")
    func effort() throws {
        let store = try BlobWorld.open(SimulatedFileSystem())
        for number in Self.numbers { try BlobWorld.put(store, number, count: 1_000) }
        store.remove(BlobWorld.hash(0))
        #expect(store.volumes(worth: .cheap).isEmpty && store.volumes(worth: .thorough) == [1])
        for number in Self.numbers.prefix(4) { store.remove(BlobWorld.hash(number)) }
        #expect(store.volumes(worth: .cheap) == [1])
        #expect(store.bytes == 8_000 && store.diskBytes > 12_000)
    }

    @Test("On a full disk, volumes without a living blob still go")
    func fullDisk() throws {
        let disk = SimulatedFileSystem()
        let store = try BlobWorld.open(disk)
        try BlobWorld.put(store, 1, count: 5_000)
        disk.setCapacity(disk.usedBytes)
        store.remove(BlobWorld.hash(1))
        #expect(try store.compact(1, bytesMax: 1).isGone)
        #expect(disk.paths.isEmpty && store.diskBytes == 0)
    }

    @Test("A blob that is removed while it moves stays removed")
    func removedWhileMoving() throws {
        let store = try BlobWorld.open(SimulatedFileSystem())
        let (hash, location) = (BlobWorld.hash(1), try BlobWorld.put(store, 1, count: 100))
        let moved = try BlobStore.ShortBlob(
            hash: hash, bytes: store.bytes(hash), replaced: location)
        _ = try store.write([moved])
        store.remove(hash)
        try store.mark()
        #expect(store.hashes.isEmpty && store.garbageBytes == 2 * BlobFormat.recordBytes(100))
    }
}
