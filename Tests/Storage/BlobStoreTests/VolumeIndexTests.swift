import Bytes
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@testable import BlobStore

@Suite("The indexes of sealed volumes")
struct VolumeIndexTests {
    private static let blobs: Range<UInt64> = 0..<70
    private static let (volume, index) = (
        "/blobs/0000000000000001.volume", "/blobs/0000000000000001.index"
    )

    /// Two sealed volumes of 30 blobs, and a third that takes more.
    private func filled(_ disk: SimulatedFileSystem) throws -> BlobStore {
        let store = try BlobWorld.open(disk)
        for number in Self.blobs { try BlobWorld.put(store, number, count: 10_000) }
        try store.mark()
        return store
    }

    private func indexed() throws -> SimulatedFileSystem {
        let disk = SimulatedFileSystem(seed: 1)
        let store = try filled(disk)
        while try store.indexSealedVolume() {}
        return disk
    }

    private func hasAll(_ store: BlobStore) -> Bool {
        Self.blobs.allSatisfy {
            (try? store.bytes(BlobWorld.hash($0))) == BlobWorld.bytes($0, 10_000)
        }
    }

    /// Opens the store, and counts the reads of the first volume meanwhile.
    private func open(_ disk: SimulatedFileSystem) throws -> (store: BlobStore, reads: Int) {
        let reads = Recorded<String>()
        disk.onOperation { if $0.operation == .read { reads.add($0.path) } }
        defer { disk.onOperation(nil) }
        let store = try BlobWorld.open(disk)
        return (store, reads.all.count { $0.hasSuffix("0001.volume") })
    }

    @Test("have the bytes of the worked example")
    func golden() throws {
        let hash = try #require(BlobHash(Array(0..<32)))
        let location = BlobLocation(volume: 1, offset: 128, length: 2)
        let bytes = VolumeIndexFormat.encode(
            [(hash, location)], salt: 0x0C4D_F0C2_8F30_1F13, size: 320)
        try Golden.check("volume-index.bin", bytes)
    }

    @Test("spare a start the headers of the blobs, and change no volume")
    func start() throws {
        let disk = SimulatedFileSystem(seed: 1)
        _ = try filled(disk)
        let volumes = disk.paths(ending: ".volume").map { disk.contents($0) }
        let first = try open(disk)
        #expect(first.reads > 30)
        while try first.store.indexSealedVolume() {}
        #expect(disk.paths(ending: ".index").count == 2)
        #expect(disk.paths(ending: ".volume").map { disk.contents($0) } == volumes)
        let second = try open(disk)
        #expect(second.reads == 1, "the volume's own header")
        #expect(hasAll(second.store))
        #expect(try BlobWorld.put(second.store, 99, count: 10).volume == 3)
    }

    @Test("are ignored and written again when any bit is wrong")
    func damaged() throws {
        let sound = try indexed()
        let bytes = try #require(sound.contents(Self.index))
        for offset in stride(from: 0, to: bytes.count, by: isLong ? 1 : 83) {
            let disk = sound.copy()
            disk.flipBit(Self.index, offset: offset, bit: offset & 7)
            let store = try BlobWorld.open(disk)
            #expect(store.count == Self.blobs.count && store.corruption.isEmpty)
            #expect(try store.indexSealedVolume())
            #expect(disk.contents(Self.index) == bytes)
        }
    }

    @Test("do not speak for a volume that has lost its end")
    func shortVolume() throws {
        let disk = try indexed()
        disk.setContents(Self.volume, Array(try #require(disk.contents(Self.volume))[..<150_000]))
        let store = try BlobWorld.open(disk)
        #expect(store.contains(BlobWorld.hash(0)) && !store.contains(BlobWorld.hash(29)))
        #expect(disk.contents(Self.index) == nil)
    }

    @Test("keep a blob whose header is damaged, until compaction has moved it")
    func damagedHeader() throws {
        let disk = try indexed()
        disk.flipBit(Self.volume, offset: 130, bit: 0)
        let store = try BlobWorld.open(disk)
        #expect(try store.verifyHeaders(around: BlobWorld.hash(5)).map(\.offset) == [128])
        #expect(try store.verifyHeaders(around: BlobWorld.hash(6)).isEmpty, "once is enough")
        #expect(try store.verifyHeaders(around: BlobWorld.hash(40)).isEmpty)
        #expect(store.volumes(worth: .cheap).isEmpty && store.volumes(worth: .thorough) == [1])
        #expect(try store.compact(1, bytesMax: .max).isGone)
        #expect(disk.contents(Self.index) == nil)
        #expect(hasAll(try BlobWorld.open(disk)))
    }

    @Test("go at a start when their volume is gone, as does one that was never finished")
    func orphans() throws {
        let disk = try indexed()
        try disk.unlink(Self.volume)
        disk.setContents("/blobs/0000000000000002.index.new", [1])
        _ = try BlobWorld.open(disk)
        #expect(disk.paths.count { $0.contains(".index") } == 1)
    }

    @Test("cost no blob when the power goes while they are written")
    func crashes() throws {
        let sound = SimulatedFileSystem(seed: 1)
        _ = try filled(sound)
        var crashes = 0
        for ahead in 0... {
            let disk = sound.copy()
            let store = try BlobWorld.open(disk)
            disk.plan(
                CrashPlan(index: disk.operationCount + ahead, moment: .during, seed: UInt64(ahead)))
            while (try? store.indexSealedVolume()) == true {}
            guard disk.isDown else { break }
            crashes += 1
            disk.restart()
            #expect(hasAll(try BlobWorld.open(disk)))
        }
        #expect(crashes >= 6)
    }
}
