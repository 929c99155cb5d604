import Platform
import Synchronization
import Testing

@testable import LSMTree

/// Look-ups through the buckets that a memtable's lists share.
@Suite struct MemtableLookUpTests {
    private let memtable: Memtable
    private let places: KeyspacePlaces

    init() {
        var options = TreeOptions(
            keyspaces: (0..<3).map { KeyspaceOptions(Keyspace(rawValue: $0), name: "\($0)") })
        options.keyspaces[1].isRarelyScanned = true
        // With the fewest buckets, chains grow beyond what a look-up follows.
        options.memtableBytes = 0
        (memtable, places) = (Memtable(options, firstSequence: 1), KeyspacePlaces(options))
    }

    private func put(_ key: UInt64, _ value: UInt8, in keyspace: UInt8, at sequence: UInt64) {
        var batch = WriteBatch()
        let key = withUnsafeBytes(of: key.bigEndian) { [UInt8]($0) }
        batch.put(Keyspace(rawValue: keyspace), key: key, value: [value])
        memtable.insert(batch, first: sequence, places: places)
    }

    private func get(_ key: UInt64, in keyspace: Int, at sequence: UInt64) -> UInt8? {
        withUnsafeBytes(of: key.bigEndian) {
            memtable.parts[keyspace].index.find($0, at: sequence)?.value[0]
        }
    }

    @Test("equal keys of two keyspaces keep their own versions", arguments: [100, 20_000])
    func equalKeys(count: UInt64) {
        for key in 0..<count { put(key, 1, in: 0, at: 1) }
        for key in 0..<count { put(key, 2, in: 1, at: 2) }
        for key in 0..<count { put(key, 3, in: 0, at: 3) }
        put(count, 4, in: 2, at: 4)
        let wrong = (0..<count).first { key in
            let found = [(0, 0), (0, 2), (0, 4), (1, 1), (1, 4), (2, 4)]
                .map { get(key, in: $0.0, at: $0.1) }
            return found != [nil, 1, 3, nil, 2, nil]
        }
        #expect(wrong == nil)
    }

    @Test("a key is found while the writer links others right before it")
    func neighbours() {
        final class Race: Sendable {
            let isOver = Atomic(false)
        }
        put(.max, 7, in: 0, at: 1)
        let (race, writer) = (Race(), ThreadScheduler().lane("writer"))
        writer.submit {
            for key in 2..<200_000 as Range<UInt64> { put(key, 0, in: 0, at: key) }
            race.isOver.store(true, ordering: .releasing)
        }
        var misses = 0
        repeat {
            if get(.max, in: 0, at: 1) != 7 { misses += 1 }
        } while !race.isOver.load(ordering: .acquiring)
        writer.stop()
        #expect(misses == 0)
    }
}
