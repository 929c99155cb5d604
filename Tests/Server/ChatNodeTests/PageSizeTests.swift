import ChatModel
import ChatNode
import Routing
import Session
import Testing
import WireProtocol

@Suite("Pages over HTTP") struct PageSizeTests {
    @Test("A page of long messages has fewer of them, and says that there are more")
    func longPages() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 91)
        let group = try world.group(of: [bob.user], by: ann)
        let text = String(repeating: "x", count: 16_000)
        var last: Sent?
        for cid in 1...40 as ClosedRange<UInt64> {
            last = world.send(text, to: .conversation(group), by: ann, cid: cid)
        }
        let page = try #require(
            world.call {
                $0.routes.call(
                    PageCalls.listEntries, (group, (.newest, 60), true), by: bob, answer: $1)
            }
        ).get()
        #expect((1..<40).contains(page.entries.count) && page.hasMore)
        #expect(page.entries.last?.seq == last?.seq)
    }
}
