import ChatModel
import Testing

@testable import ChatNode

@Suite("Ongoing calls")
struct OngoingCallsTests {
    private static func call(_ seq: EntrySequence) -> OngoingCalls.Name {
        OngoingCalls.Name(conversation: ConversationID(high: 7, low: 8), seq: seq)
    }

    @Test("Calls are spread over the nodes")
    func spread() {
        var calls = OngoingCalls()
        let chosen = (1...60).map { calls.relay(of: Self.call($0), among: [1, 2, 3]) }
        #expect(Set(chosen) == [1, 2, 3])
    }

    @Test("A call leaves a dead node, and stays away when that comes back")
    func staying() {
        var (survivor, returned) = (OngoingCalls(), OngoingCalls())
        let call = Self.call(1)
        let first = survivor.relay(of: call, among: [1, 2, 3])
        let second = survivor.relay(of: call, among: [1, 2, 3].filter { $0 != first })
        let fresh = returned.relay(of: call, among: [3, 2, 1])
        #expect(second != first && fresh == first)
        let kept = survivor.relay(of: call, among: [1, 2, 3], hint: first)
        let learned = returned.relay(of: call, among: [1, 2, 3], hint: second)
        #expect(kept == second && learned == second)
    }

    @Test("Whoever falls silent is forgotten")
    func forgetting() {
        var calls = OngoingCalls()
        let (ada, bea) = (UserID(high: 1, low: 1), UserID(high: 2, low: 2))
        _ = calls.speakers(in: Self.call(1), adding: ada)
        calls.age(nowMs: 60_000)
        let soon = calls.speakers(in: Self.call(1), adding: bea)
        calls.age(nowMs: 120_000)
        let later = calls.speakers(in: Self.call(1), adding: bea)
        #expect(soon == [ada, bea] && later == [bea])
    }

    @Test("A signal between nodes has the documented bytes")
    func frame() throws {
        let (user, device) = (UserID(high: 0, low: 2), DeviceID(high: 0, low: 3))
        let signal = CallSignal(
            conversation: ConversationID(high: 0, low: 1), seq: 5,
            from: CallPeer(user: user, device: device), toDevice: nil, data: [9])
        let frame = NodeFrame.signal(signal, hearers: [user], relay: 0x0101)
        let parts: [[UInt8]] = [
            [25], signal.conversation.bytes, [5], user.bytes, device.bytes, [0], [1, 9], [1, 1],
            user.bytes, [1, 1],
        ]
        #expect(frame.encoded() == Array(parts.joined()))
        #expect(try NodeFrame.decode(frame.encoded()) == frame)
    }
}
