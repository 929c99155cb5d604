import ChatEngine
import ChatModel
import ShardStore
import Testing

@testable import ClusterControl

@Suite final class LoadWindowTests {
    private var sample = LoadWindow.Sample(nowNs: 0)
    private var window = LoadWindow(from: LoadWindow.Sample(nowNs: 0))

    private var report: LoadReport {
        window.report(tableBytes: [(0, 0), (1, 7)], map: ShardMap(dataShards: 1))
    }

    /// Lets seconds pass in each of which one conversation gets 100 changes.
    private func work(seconds: Int, busyMs: UInt64, in conversation: UInt64 = 1) {
        let id = ConversationID(high: 0, low: conversation)
        for _ in 0..<seconds {
            sample.nowNs += 1_000_000_000
            sample.busyNs += busyMs * 1_000_000
            sample.processorNs += busyMs * 3_000_000
            sample.shards[1, default: ShardWork()].commands += 100
            sample.conversations = [.init(conversation: id, changes: 100, deliveries: 400)]
            window.add(sample)
        }
    }

    @Test("A shard is halved by the recent changes of its own slots")
    func median() {
        sample.slots = [5: 1_000]
        work(seconds: 10, busyMs: 500)
        sample.slots = [0: 100, 100: 100, 101: 200, 9_000: 5_000]
        work(seconds: 30, busyMs: 500)
        let shard = window.work(tableBytes: [(1, 7)], map: ShardMap(dataShards: 2)).shards[0]
        #expect(shard.loadMedian?.rawValue == 101)
        #expect(shard.upperShare == 0.5 && shard.topShare == 0.25)
    }

    @Test("Only the last 30 seconds count")
    func forgets() {
        work(seconds: 100, busyMs: 1_000)
        work(seconds: 18, busyMs: 500, in: 2)
        #expect(report.conversations.map(\.conversation.low) == [2, 1])
        #expect(report.conversations.map(\.changesPerSecond) == [60, 40])
        work(seconds: 12, busyMs: 500, in: 2)
        #expect(report.conversations.map(\.deliveriesPerSecond) == [400])
        #expect(report.shards.map(\.commandsPerSecond) == [0, 100])
        #expect(report.busyRatio == 0.5)
        #expect(window.busyCores == 1.5)
    }

    @Test("A lane that takes no samples counts as busy")
    func stuck() {
        work(seconds: 60, busyMs: 0)
        #expect(window.extended(to: 60_000_000_000).busyRatio == 0)
        #expect(window.extended(to: 75_000_000_000).busyRatio == 0.5)
        #expect(window.extended(to: 200_000_000_000).busyRatio == 1)
    }

    @Test("A stuck lane is saturated for as long as it is stuck, also once it goes on")
    func stuckForMinutes() {
        work(seconds: 60, busyMs: 0)
        let before = window
        window = before.extended(to: 390_000_000_000)
        #expect(report.saturatedSeconds == 300)
        window = before
        sample.nowNs += 330_000_000_000
        sample.busyNs += 330_000_000_000
        work(seconds: 1, busyMs: 1_000)
        #expect(report.saturatedSeconds == 301)
    }

    @Test("A busy start is no overload")
    func start() {
        #expect(report.busyRatio == 0)
        work(seconds: 3, busyMs: 1_000)
        #expect(report.busyRatio == 0.1)
    }

    @Test("Saturation outlasts a short lull, and ends with a long one")
    func saturation() {
        work(seconds: 324, busyMs: 900)
        #expect(report.saturatedSeconds == 300)
        work(seconds: 2, busyMs: 0)
        #expect(report.saturatedSeconds == 302)
        work(seconds: 10, busyMs: 0)
        #expect(report.saturatedSeconds == 0)
    }
}
