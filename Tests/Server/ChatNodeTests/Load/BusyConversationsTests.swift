import Bytes
import ChatModel
import Testing

@testable import ClusterControl

@Suite struct BusyConversationsTests {
    @Test(
        "A twentieth of the work is found among thousands, and no count is too high",
        arguments: 1...20)
    func heavyHitter(seed: Int) {
        var random = SplitMix64(seed: UInt64(seed))
        var busy = BusyConversations()
        var exact: [ConversationID: Int] = [:]
        let hot = ConversationID(high: 1, low: 0)
        for step in 0..<5_000 {
            // The hot one begins only when others hold all counters.
            let isHot = step >= 2_500 && step.isMultiple(of: 10)
            let id = isHot ? hot : ConversationID(high: 2, low: random.next() % 3_000)
            busy.note(id, deliveries: 2)
            exact[id, default: 0] += 1
        }
        let counts = busy.take().conversations.sorted { $0.weight > $1.weight }
        #expect(counts.count == BusyConversations.countersMax)
        let whole = BusyConversations.Count(conversation: hot, changes: 250, deliveries: 500)
        #expect(counts.first == whole)
        for count in counts { #expect(count.changes <= exact[count.conversation] ?? 0) }
        let rest = busy.take().conversations
        #expect(rest.isEmpty)
    }

    @Test("One message to a huge group outlasts many to small ones")
    func deliveriesWeigh() {
        var busy = BusyConversations()
        let huge = ConversationID(high: 1, low: 0)
        busy.note(huge, deliveries: 10_000)
        for low in UInt64(0)..<1_000 { busy.note(ConversationID(high: 2, low: low), deliveries: 2) }
        let top = busy.take().conversations.max { $0.weight < $1.weight }
        #expect(top?.conversation == huge)
    }
}
