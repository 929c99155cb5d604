import ChatModel
import FanOut
import Testing

@testable import Session

/// A client comes back from position 10 while a shard is down.
final class SessionPartialTests {
    private var socket = Socket()
    private let (one, two) = (Make.conversation(1), Make.conversation(2))

    init() {
        let have = [one, two].map { HaveMark(conversation: $0, seq: 4) }
        let resume = Resume(epoch: Socket.epoch, position: .at(10), have: have)
        socket.say(.auth(.token("t"), resume: resume), id: "a")
        socket.answer(.identity(socket.identity))
        socket.frames = []
    }

    private func partial(isComplete: Bool = true) -> FeedChanges {
        FeedChanges(changed: [], position: .at(10), isComplete: isComplete, isPartial: true)
    }

    private func pong(_ turn: Turn) -> ServerFrame {
        .pong(serverTimeMs: socket.moment.wallMs, position: .at(turn))
    }

    @Test("No pong advances before a reconciliation whose parts are all whole", arguments: 0..<3)
    func position(partialPart: Int) {
        socket.answer(.changes(partial()))
        let ready = Ready(
            user: Socket.me, device: Socket.device, epoch: Socket.epoch, changes: partial())
        #expect(socket.takeFrames() == [.ready(ready)])
        socket.say(.ping)
        for part in 0..<3 {
            if part == partialPart {
                socket.answer(.changes(partial(isComplete: part == 2)))
            } else {
                socket.list([], upTo: 20, isComplete: part == 2)
            }
        }
        #expect(socket.takeFrames() == [pong(10)])
        socket.say(.ping)
        #expect(socket.asked == [.changes(since: .at(10), after: nil, socket.identity)])
        socket.list([Make.view(1, head: 7)], upTo: 30)
        let frames = socket.takeFrames()
        #expect(frames.first == .gap(one, head: 7) && frames.last == pong(30))
    }

    @Test("A list that turns partial behind a new position is never called complete")
    func laterPart() {
        socket.list([Make.view(1, head: 4)], upTo: 20, isComplete: false)
        socket.answer(.changes(partial()))
        let frames = socket.takeFrames()
        #expect(!frames.contains(.changed([], isComplete: true)))
        #expect(socket.closed?.isResumable == true)
    }

    @Test("A tail that cannot be read becomes a gap, and the next is streamed")
    func tail() {
        socket.list([Make.view(1, head: 5), Make.view(2, head: 5)], upTo: 20)
        socket.frames = []
        socket.answer(.failure(.shardIsDown))
        socket.answer(.page(Make.page(2, 5...5)))
        #expect(socket.takeFrames() == [.gap(one, head: 5), .entry(Make.entry(2, 5))])
        #expect(socket.closed == nil)
    }
}
