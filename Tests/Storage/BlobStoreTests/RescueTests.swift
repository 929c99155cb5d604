import Platform
import SimulatedPlatform
import Testing

@testable import BlobStore

@Suite("Volumes that are deleted under a running store")
struct RescueTests {
    private let disk = SimulatedFileSystem()

    @Test("An open volume is written again, shared or not", arguments: [900, 200_000])
    func open(count: Int) throws {
        let store = try BlobWorld.open(disk)
        let path = store.files.path(try BlobWorld.put(store, 1, count: count).volume)
        _ = try store.bytes(BlobWorld.hash(1))
        try disk.unlink(path)
        let rescues = try store.rescueDeletedVolumes()
        #expect(rescues.map(\.path) == [path])
        #expect(rescues.allSatisfy { $0.blobCount == 1 && $0.failure == nil })
        #expect(try store.rescueDeletedVolumes().isEmpty)
        try BlobWorld.put(store, 2, count: 700)

        for store in [store, try BlobWorld.open(disk)] {
            #expect(try store.bytes(BlobWorld.hash(1)) == BlobWorld.bytes(1, count))
            #expect(try store.bytes(BlobWorld.hash(2)) == BlobWorld.bytes(2, 700))
        }
    }

    @Test("The blobs of one that was not open count as corrupt, and can be replaced")
    func closed() throws {
        let store = try BlobWorld.open(disk)
        try disk.unlink(store.files.path(try BlobWorld.put(store, 1, count: 200_000).volume))
        #expect(try store.rescueDeletedVolumes().map { $0.failure != nil } == [true])
        #expect(!store.contains(BlobWorld.hash(1)))
        try BlobWorld.put(store, 1, count: 200_000)
        #expect(try store.rescueDeletedVolumes().isEmpty)
    }

    @Test("A full disk does not cost the last handle")
    func full() throws {
        let store = try BlobWorld.open(disk)
        try disk.unlink(store.files.path(try BlobWorld.put(store, 1, count: 90_000).volume))
        disk.setCapacity(disk.usedBytes + 1_000)
        #expect(try store.rescueDeletedVolumes().map { $0.failure != nil } == [true])
        disk.setCapacity(1 << 30)
        #expect(try store.rescueDeletedVolumes().map { $0.failure == nil } == [true])
        #expect(try BlobWorld.open(disk).bytes(BlobWorld.hash(1)) == BlobWorld.bytes(1, 90_000))
    }
}
