import ChatModel
import Testing

@testable import NodeCore
@testable import NodeFeatures

@Suite struct PushQueueTests {
    private var queue = PushQueue(deliveriesMax: 10)

    private mutating func add(_ number: UInt64, seq: UInt64 = 1, at service: String = "a") {
        let burst = Burst(
            conversation: ConversationID(high: 0, low: number), seqs: seq...seq,
            start: PushCursor(index: seq, ms: seq), lastIndex: seq, openedMs: 0, extendedMs: 0)
        queue.add(burst, of: 1, to: UserID(high: 1, low: 1), DeviceID(high: 1, low: 1), at: service)
    }

    private mutating func next() throws -> (target: PushQueue.Target, seqs: ClosedRange<UInt64>) {
        let next = queue.next()
        return try #require(next)
    }

    private mutating func drain() -> [UInt64] {
        var begun: [UInt64] = []
        while let next = queue.next() { begun.append(next.target.conversation.low) }
        return begun
    }

    @Test("A failed push takes later messages with it, and holds the cursor until it is taken")
    mutating func retry() throws {
        add(1, seq: 5)
        let first = try next()
        add(1, seq: 9)
        #expect(drain() == [])
        queue.finish(first.target, .unavailable("", retryAfterMs: 4_000), nowMs: 0)
        queue.resume(nowMs: 3_999)
        #expect(drain() == [])
        #expect(queue.limits == [1: PushCursor(index: 5, ms: 5)])
        queue.resume(nowMs: 4_000)
        #expect(try next().seqs == 5...9)
        queue.finish(first.target, .taken, nowMs: 4_000)
        #expect(queue.limits.isEmpty && queue.count == 0)
    }

    @Test("A push whose rows are out of reach holds the cursor, and is never given up for that")
    mutating func postponing() throws {
        add(1, seq: 5)
        for round in 0...UInt64(PushLimits.triesMax) {
            let target = try next().target
            queue.postpone(target, nowMs: round * PushLimits.pauseMsMax)
            #expect(drain() == [])
            #expect(queue.limits == [1: PushCursor(index: 5, ms: 5)])
            queue.resume(nowMs: (round + 1) * PushLimits.pauseMsMax)
        }
        #expect(try next().seqs == 5...5)
    }

    @Test("After the last try a push is given up")
    mutating func givingUp() throws {
        add(1)
        for minute in 0..<UInt64(PushLimits.triesMax) {
            queue.resume(nowMs: minute * 60_000)
            let target = try next().target
            queue.finish(target, .unavailable(""), nowMs: minute * 60_000)
        }
        #expect(queue.count == 0 && queue.dropped == 1)
    }

    @Test("A silent service takes neither the room nor the requests of another")
    mutating func silence() {
        for number in 1...50 as ClosedRange<UInt64> { add(number) }
        #expect(drain().count == 4)
        add(100, at: "b")
        #expect(drain() == [100])
        #expect(queue.count == 10 && queue.dropped == 41)
    }
}
