import Bytes
import Platform
import Synchronization
import TestSupport
import Testing

@testable import LSMTree

/// A memtable that sorts its keys only when somebody scans them.
@Suite struct UnlinkedNodesTests {
    private let memtable: Memtable
    private let places: KeyspacePlaces

    init() {
        let options = TreeOptions(keyspaces: [
            KeyspaceOptions(Harness.dedup, name: "dedup", isRarelyScanned: true)
        ])
        (memtable, places) = (Memtable(options, firstSequence: 1), KeyspacePlaces(options))
    }

    /// Keys differ, come in no order, and share their first eight bytes with many others.
    private func key(_ number: UInt64) -> [UInt8] {
        [number % 7, SplitMix64.mix(number)].withUnsafeBytes { [UInt8]($0) }
    }

    private func put(_ number: UInt64) {
        var batch = WriteBatch()
        batch.put(Harness.dedup, key: key(number), value: [])
        memtable.insert(batch, first: number, places: places)
    }

    private func scansAll(upTo sequence: UInt64, isForward: Bool) -> Bool {
        var cursor = ListCursor(memtable.parts[0].index.list, at: sequence)
        if isForward { cursor.seek(.init(start: nil, count: 0)) } else { cursor.seekBefore(nil) }
        var keys: [[UInt8]] = []
        while cursor.isValid {
            keys.append([UInt8](cursor.userKey))
            if isForward { cursor.next() } else { cursor.previous() }
        }
        return keys.count == sequence
            && zip(keys, keys.dropFirst()).allSatisfy { KeyOrder.less($0, $1) == isForward }
    }

    @Test("writes and look-ups link nothing, and a scan meets every key in order")
    func lateOrder() {
        let index = memtable.parts[0].index
        for number in 1...500 as ClosedRange<UInt64> {
            put(number)
            #expect(key(number).withUnsafeBytes { index.find($0, at: number) != nil })
        }
        #expect(index.list.next(index.list.head) == 0)
        #expect(scansAll(upTo: 500, isForward: true))
    }

    @Test("scans on two threads miss no key while the writer adds more")
    func besideWriter() {
        final class Race: Sendable {
            let published = Atomic<UInt64>(0)
        }
        let (race, results, count) = (Race(), Recorded<Bool>(), UInt64(100_000))
        let readers = [true, false].map { isForward in
            let lane = ThreadScheduler().lane("reader")
            lane.submit {
                var (sequence, isRight) = (UInt64(0), true)
                while sequence < count, isRight {
                    sequence = race.published.load(ordering: .acquiring)
                    isRight = scansAll(upTo: sequence, isForward: isForward)
                }
                results.add(isRight)
            }
            return lane
        }
        for number in 1...count {
            put(number)
            race.published.store(number, ordering: .releasing)
        }
        for reader in readers { reader.stop() }
        #expect(results.all == [true, true])
    }
}
