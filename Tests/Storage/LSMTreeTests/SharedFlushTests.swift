import SortedTable
import Synchronization
import Testing

@testable import LSMTree
@testable import Platform

@Suite struct SharedFlushTests {
    @Test func aFlushWaitsForTheKeyspaceThatAnotherLaneHasBegun() {
        let (begun, othersWritten) = (Latch(), Latch(2))
        let written = Mutex<[Int]>([])
        let flush = SharedFlush(keyspaces: 3) { place, _ throws(TableError) in
            if place == 0 {
                begun.countDown()
                othersWritten.wait()
            }
            written.withLock { $0.append(place) }
            othersWritten.countDown()
            if place == 0 { throw .corrupt(file: "first", expected: "a", found: "b") }
            return []
        }
        let lane = ThreadScheduler().lane("helper")
        defer { lane.stop() }
        lane.submit { flush.work(pacedBy: NoPacer()) }
        begun.wait()
        let outcome = flush.finish(pacedBy: NoPacer())
        #expect(written.withLock { $0 } == [1, 2, 0])
        #expect(outcome.failure != nil && !outcome.isWhole)
    }

    @Test func noKeyspaceIsBegunAfterTheTreeHasClosed() {
        let written = Mutex<[Int]>([])
        let flush = SharedFlush(keyspaces: 3) { place, _ in
            written.withLock { $0.append(place) }
            return place == 1 ? nil : []
        }
        let outcome = flush.finish(pacedBy: NoPacer())
        flush.work(pacedBy: NoPacer())
        #expect(written.withLock { $0 } == [0, 1])
        #expect(outcome.failure == nil && !outcome.isWhole)
    }
}
