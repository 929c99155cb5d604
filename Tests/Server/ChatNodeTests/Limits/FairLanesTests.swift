import Platform
import Testing

@testable import NodeCore

/// Lanes on real threads, where jobs can overlap.
struct FairLanesTests {
    @Test("A long job holds back its asker's next one, and leaves the second lane to others")
    func serial() {
        let lanes = FairLanes(
            name: "test", count: 2, limit: 10, isSerial: true, scheduler: ThreadScheduler())
        let done = Box<[String]>([])
        let otherIsDone = Latch()
        _ = lanes.run(for: .network("flood")) {
            otherIsDone.wait()
            done.change { $0.append("long") }
        }
        _ = lanes.run(for: .network("flood")) { done.change { $0.append("next") } }
        _ = lanes.run(for: .network("ann")) { done.change { $0.append("ann") } }
        _ = lanes.run(for: .network("ann")) { otherIsDone.countDown() }
        lanes.stop()
        #expect(done.value == ["ann", "long", "next"])
    }
}
