import ChatModel
import Fuzz
import NIOCore
import NIOEmbedded
import Session
import Synchronization
import Testing

@testable import Gateway

struct VoiceRelayTests {
    private struct Host: EdgeHost {
        func wallMilliseconds() -> Milliseconds { 0 }
        func isReady() -> Bool { true }
        func randomSeed() -> UInt64 { 1 }
        func answer(toChallenge token: String) -> String? { nil }
    }

    /// It allows all seats until a conversation's shard is down, and from then on none.
    private final class Node: VoiceCallPort {
        let down = Mutex<ConversationID?>(nil)

        func password(for username: String) -> String { "secret" }
        func otherNode(of seat: CallSeat) -> String? { nil }
        func allowed(among seats: [CallSeat], answer: @escaping Answer<Set<CallSeat>>) {
            guard let id = down.withLock({ $0 }) else { return answer(.success(Set(seats))) }
            answer(seats.contains { $0.conversation == id } ? .failure(.shardIsDown) : .success([]))
        }
    }

    @Test("A shard that is down keeps nobody in the calls of other conversations")
    func shardIsDown() {
        let (node, loop) = (Node(), EmbeddedEventLoop())
        let relay = VoiceRelay(node, host: Host(), loop: loop)
        let ids = [ConversationID(high: 1, low: 1), ConversationID(high: 2, low: 2)]
        let clients = ids.map { id in
            let outlet = MediaOutlet(EmbeddedChannel(loop: loop))
            let client = relay.open(outlet)
            let seat = CallSeat(conversation: id, seq: 1, user: .server, device: Identity.noDevice)
            let caller = TURNCaller(seat.username(expiresMs: 1), client, of: TURNCaller.server())
            caller.nonce = Array("stream".utf8)
            caller.message(3, [TURNCaller.udp]).withUnsafeBytes {
                _ = relay.receive($0, from: client, by: .stream(outlet))
            }
            return client
        }
        #expect(clients.map(relay.isAllocated) == [true, true])
        node.down.withLock { $0 = ids[0] }
        loop.advanceTime(by: .seconds(2))
        #expect(clients.map(relay.isAllocated) == [true, false])
        relay.stop()
        loop.advanceTime(by: .seconds(2))
    }
}
