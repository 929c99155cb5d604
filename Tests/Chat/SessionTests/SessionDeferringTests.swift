import ChatModel
import FanOut
import Testing

@testable import Session

/// Which marks and typing wait, and for what. The frames of one input are one write to the socket.
final class SessionDeferringTests {
    private let one = Make.conversation(1)
    private var socket = Socket()

    init() {
        let have = [HaveMark(conversation: one, seq: 4)]
        socket.signIn(resume: Resume(epoch: Socket.epoch, position: .at(10), have: have))
    }

    private func mark(of user: UserID, read: EntrySequence = 4) -> MarkView {
        MarkView(user: user, delivered: 4, read: read)
    }

    private func run(of count: UInt64) -> EventBody {
        .marks(one, (0..<count).map { mark(of: UserID(high: 7, low: $0)) })
    }

    private func say(read: EntrySequence) {
        socket.say(.mark([MarkRequest(conversation: one, delivered: 4, read: read)]))
    }

    @Test("The marks of a hundred people leave with the next message, of any conversation")
    func withNextFrame() {
        socket.hear(run(of: 100))
        #expect(socket.frames.isEmpty)
        let entry = ServerFrame.entry(Make.entry(2, 1))
        socket.hear(entry)
        #expect(socket.takeFrames() == run(of: 100).frames + [entry])
        socket.pass(1_000)
        #expect(socket.frames.isEmpty && socket.machine.knownMarks.count == 0)
    }

    @Test("Without another frame they leave after a second, which later marks do not prolong")
    func alone() {
        let idleDeadline = socket.machine.deadlineMs
        socket.hear(run(of: 2))
        #expect(socket.machine.deadlineMs == socket.moment.nowMs + 1_000)
        socket.pass(999)
        socket.hear(run(of: 3))
        #expect(socket.frames.isEmpty)
        socket.pass(1)
        #expect(socket.takeFrames() == run(of: 2).frames + run(of: 3).frames)
        #expect(socket.machine.deadlineMs == idleDeadline)
    }

    @Test("Typing in a group waits half as long, and takes marks along")
    func typing() {
        socket.hear(run(of: 2))
        socket.hear(.typingInGroup(one, Make.bob))
        socket.pass(499)
        #expect(socket.frames.isEmpty)
        socket.pass(1)
        #expect(socket.takeFrames() == run(of: 2).frames + [.typing(one, Make.bob)])
    }

    @Test("In a direct conversation the other's marks and typing do not wait")
    func direct() {
        for frame in [ServerFrame.mark(one, mark(of: Make.bob)), .typing(one, Make.bob)] {
            socket.hear(frame)
            #expect(socket.takeFrames() == [frame])
        }
    }

    @Test("The echo of the client's own mark waits, a mark of another device does not")
    func ownMarks() {
        say(read: 2)
        let echo = EventBody.marks(one, [mark(of: Make.bob), mark(of: Socket.me, read: 2)])
        socket.hear(echo)
        #expect(socket.frames.isEmpty)
        let other = EventBody.marks(one, [mark(of: Socket.me, read: 3)])
        socket.hear(other)
        #expect(socket.takeFrames() == echo.frames + other.frames)
    }

    @Test("The same holds for marks that come singly")
    func ownSingleMarks() {
        say(read: 2)
        let frames = [2, 3].map { ServerFrame.mark(one, mark(of: Socket.me, read: $0)) }
        socket.hear(frames[0])
        #expect(socket.frames.isEmpty)
        socket.hear(frames[1])
        #expect(socket.takeFrames() == frames)
    }

    @Test("A mark beyond the head does not delay what another device reads later")
    func beyondHead() {
        say(read: .max)
        socket.hear(.entry(Make.entry(1, 5)))
        socket.frames = []
        socket.hear(.marks(one, [MarkView(user: Socket.me, delivered: 5, read: 5)]))
        #expect(socket.frames.count == 1)
    }

    @Test("A pong comes behind the marks that its position covers")
    func pong() {
        socket.say(.ping)
        socket.hear(run(of: 3))
        socket.answer(.feedPosition(.at(14)))
        let pong = ServerFrame.pong(serverTimeMs: socket.moment.wallMs, position: .at(14))
        #expect(socket.takeFrames() == run(of: 3).frames + [pong])
    }

    @Test("No mark follows the entry of one's own removal")
    func removal() {
        let removal = ServerFrame.entry(Make.membership(1, 5, .removed))
        socket.hear(run(of: 2))
        socket.hear(removal)
        socket.hear(run(of: 3))
        socket.pass(1_000)
        #expect(socket.takeFrames() == run(of: 2).frames + [removal])
    }

    @Test("No more than 256 frames wait")
    func bound() {
        for _ in 0..<255 { socket.hear(run(of: 1)) }
        #expect(socket.frames.isEmpty)
        socket.hear(run(of: 1))
        #expect(socket.frames.count == 256 && socket.machine.deferred.events.isEmpty)
    }

    @Test("A slow reader gets no runs, and its next ping asks what it has missed")
    func slowReader() {
        socket.moment.unsentBytes = 300 << 10
        socket.hear(run(of: 3))
        socket.moment.unsentBytes = 0
        socket.pass(1_000)
        socket.say(.ping)
        #expect(socket.frames.isEmpty)
        #expect(socket.asked == [.changes(since: .at(10), after: nil, socket.identity)])
    }
}
