import ChatModel
import Session
import Simulation
import Testing

@testable import ChatNode

@Suite struct PushWorkerTests {
    private struct Sender: PushSender {
        let texts = Box<[String]>([])

        func send(_ push: Push, done: @escaping @Sendable (PushOutcome) -> Void) {
            if case .message(let entry, _, _, _) = push.content, let text = entry.text {
                texts.change { $0.append(text) }
            }
            done(.taken)
        }

        func service(of subscription: PushSubscription) -> String { "" }
    }

    @Test("A restart pushes what is left, unless it is a day old", arguments: [0, 25] as [UInt64])
    func restart(hours: UInt64) throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) { $0.isPushing = true }
        let sender = Sender()
        world.node?.pushes.start(through: sender)
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try #require(world.call { $0.pushes.setSubscription(subscription, of: bob, answer: $1) })
            .get()
        let rooms = try (0..<2).map { _ in try world.group(of: [bob.user], by: ann) }
        _ = world.send("pushed", to: .conversation(rooms[0]), by: ann, cid: 1)
        world.pass(.seconds(6))
        _ = world.send("left", to: .conversation(rooms[1]), by: ann, cid: 2)
        world.stop()
        #expect(sender.texts.value == ["pushed"])
        world.clock.advance(nanoseconds: hours * 3_600_000_000_000)
        #expect(world.boot())
        world.node?.pushes.start(through: sender)
        world.pass(.seconds(6))
        #expect(sender.texts.value == (hours == 0 ? ["pushed", "left"] : ["pushed"]))
        world.stop()
    }
}
