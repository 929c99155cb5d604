import ChatModel
import Testing

@testable import NodeFeatures

@Suite struct BotQueueTests {
    private let one = ConversationID(high: 1, low: 1)
    private let two = ConversationID(high: 2, low: 2)

    @Test("A conversation is taken once at a time, and news meanwhile brings it back")
    func order() {
        var queue = BotQueue()
        for conversation in [one, two, one] { queue.note(conversation) }
        #expect(
            [queue.take(), queue.take(), queue.take()].map(\.?.conversation) == [one, two, nil])
        queue.note(one)
        #expect(!queue.hasReady)
        queue.finish(two, at: BotEvent.Position(5), hasMore: false)
        queue.finish(one, at: BotEvent.Position(7), hasMore: false)
        #expect(queue.take()?.position == BotEvent.Position(7))
        queue.finish(one, at: BotEvent.Position(8), hasMore: false)
        #expect(queue.isEmpty)
    }

    @Test("Pauses double up to a minute, news does not end them, and a success resets them")
    func pauses() {
        var queue = BotQueue()
        queue.note(one)
        var pauses: [Duration] = []
        for _ in 0..<8 {
            _ = queue.take()
            pauses.append(queue.fail(one))
            queue.note(one)
            #expect(!queue.hasReady)
            queue.resume(one)
        }
        #expect(pauses == [1, 2, 4, 8, 16, 32, 60, 60].map { Duration.seconds($0) })
        _ = queue.take()
        queue.finish(one, at: BotEvent.Position(1), hasMore: true)
        _ = queue.take()
        #expect(queue.fail(one) == .seconds(1))
    }
}
