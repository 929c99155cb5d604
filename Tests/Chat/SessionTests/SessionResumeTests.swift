import ChatModel
import FanOut
import Testing

@testable import Session

/// One sentence per rule of the protocol: coming back.
final class SessionResumeTests {
    private lazy var socket = returning(have: 4)
    private let one = Make.conversation(1)

    /// A socket whose client had the conversation 1 up to `have` at feed 10.
    private func returning(
        have: EntrySequence, epoch: UInt64 = Socket.epoch, bounds: SessionLimits = SessionLimits()
    ) -> Socket {
        var socket = Socket(bounds: bounds)
        _ = socket.takeFrames()
        let mark = HaveMark(conversation: one, seq: have)
        let resume = Resume(epoch: epoch, position: .at(10), have: [mark])
        socket.say(.auth(.token("t"), resume: resume), id: "a")
        socket.answer(.identity(socket.identity))
        return socket
    }

    private func ready(_ views: [ChangedView], _ turn: Turn, _ isComplete: Bool = true)
        -> ServerFrame
    {
        let changes = FeedChanges(changed: views, position: .at(turn), isComplete: isComplete)
        return .ready(
            Ready(
                user: Socket.me, device: Socket.device, epoch: Socket.epoch, changes: changes))
    }

    @Test("A short tail is streamed ascending, and live entries wait behind it")
    func tail() {
        let view = Make.view(1, head: 7)
        socket.hear(.entry(Make.entry(1, 7)))
        socket.list([view], upTo: 20)
        socket.hear(.entry(Make.entry(1, 8)))
        #expect(socket.takeFrames() == [ready([view], 20)])
        #expect(socket.asked == [.page(one, .after(4), limit: 200, socket.identity)])
        socket.answer(.page(Make.page(1, 5...7)))
        #expect(socket.takeFrames() == (5...8).map { .entry(Make.entry(1, $0)) })
    }

    @Test("Of a listed conversation what the client missed comes, what it has does not")
    func listedAgain() {
        for head in 4...6 as ClosedRange<EntrySequence> {
            var socket = returning(have: 4)
            let view = Make.view(1, head: head)
            socket.list([view], upTo: 10)
            #expect(socket.takeFrames() == [ready([view], 10)])
            if head > 4 { socket.answer(.page(Make.page(1, 5...head))) }
            #expect(socket.questions.isEmpty)
            let expected = head > 4 ? (5...head).map { ServerFrame.entry(Make.entry(1, $0)) } : []
            #expect(socket.takeFrames() == expected)
            socket.hear(.entry(Make.entry(1, head + 1)))
            #expect(socket.takeFrames() == [.entry(Make.entry(1, head + 1))])
        }
    }

    @Test("A device signed out before its ear was open is closed with 4502")
    func revokedMeanwhile() {
        socket.answer(.failure(ServiceError(.unauthenticated, "this device was signed out")))
        #expect(socket.closed == .deviceRevoked)
    }

    @Test("After 300 missed entries the client is told a gap and goes on live")
    func longTail() {
        let view = Make.view(1, head: 304)
        socket.list([view], upTo: 20)
        #expect(socket.takeFrames() == [ready([view], 20), .gap(one, head: 304)])
        socket.hear(.entry(Make.entry(1, 305)))
        #expect(socket.takeFrames() == [.entry(Make.entry(1, 305))])
    }

    @Test("Exactly 200 missed entries are still streamed, 201 are not", arguments: [200, 201])
    func tailBorder(missed: UInt64) {
        let view = Make.view(1, head: 4 + missed)
        socket.list([view], upTo: 20)
        #expect(socket.questions.count == (missed == 200 ? 1 : 0))
    }

    @Test("A tail of more than 256 KiB ends in a gap")
    func heavyTail() {
        socket = returning(have: 0)
        let view = Make.view(1, head: 100)
        socket.list([view], upTo: 20)
        _ = socket.takeFrames()
        socket.answer(.page(Make.page(1, 1...100, text: String(repeating: "x", count: 10_000))))
        let frames = socket.takeFrames()
        #expect(frames.count < 30)
        #expect(frames.last == .gap(one, head: 100))
    }

    @Test("Entries below the floor are no hole")
    func floor() {
        let view = Make.view(1, head: 304, floor: 300)
        socket.list([view], upTo: 20)
        #expect(socket.asked == [.page(one, .after(299), limit: 200, socket.identity)])
    }

    @Test("A changed conversation that the client did not name gets a gap")
    func unnamed() {
        let view = Make.view(2, head: 3)
        socket.list([view], upTo: 20)
        #expect(
            socket.takeFrames() == [ready([view], 20), .gap(Make.conversation(2), head: 3)])
    }

    @Test("Another epoch starts from nothing: all conversations are listed, none is streamed")
    func otherEpoch() {
        socket = returning(have: 4, epoch: Socket.epoch + 1)
        #expect(socket.asked == [.changes(since: .start, after: nil, socket.identity)])
        let view = Make.view(1, head: 7)
        socket.list([view], upTo: 20)
        #expect(socket.takeFrames() == [ready([view], 20)])
        #expect(socket.questions.isEmpty)
    }

    @Test("More changes than one list holds come as changed until complete")
    func pages() {
        let first = Make.view(2, head: 3)
        let second = Make.view(3, head: 3)
        socket.list([first], upTo: 20, isComplete: false)
        #expect(
            socket.asked == [.changes(since: .at(10), after: first.conversation, socket.identity)])
        socket.list([second], upTo: 41)
        #expect(
            socket.takeFrames() == [
                ready([first], 20, false), .gap(Make.conversation(2), head: 3),
                .changed([second], isComplete: true), .gap(Make.conversation(3), head: 3),
            ])
    }

    @Test("A list whose last part is empty still says that it is complete")
    func emptyLastPart() {
        let first = Make.view(2, head: 3)
        socket.list([first], upTo: 20, isComplete: false)
        socket.list([], upTo: 41)
        #expect(socket.takeFrames().last == .changed([], isComplete: true))
    }

    @Test("A list with long last messages is split, and waits for the socket")
    func splitList() {
        let text = String(repeating: "x", count: 16_000)
        let views = (1...100).map {
            Make.view($0, head: 1, last: Make.entry($0, 1, text: text))
        }
        socket.moment.unsentBytes = 70 << 10
        socket.list(views, upTo: 20)
        #expect(socket.frames.isEmpty)
        var lists = 0
        var listed = 0
        var isComplete = false
        for _ in 0..<100 where !isComplete {
            socket.moment.unsentBytes = 0
            socket.pass(10)
            for frame in socket.takeFrames() {
                switch frame {
                case .ready(let ready):
                    lists += 1
                    listed += ready.changes.changed.count
                    isComplete = ready.changes.isComplete
                case .changed(let changed, let complete):
                    lists += 1
                    listed += changed.count
                    isComplete = complete
                default: break
                }
            }
        }
        #expect(isComplete)
        #expect(listed == 100)
        #expect(lists > 10)
    }

    @Test("More live entries than may wait behind a resume become a gap")
    func heldOverflow() {
        var bounds = SessionLimits()
        bounds.heldEvents = 2
        socket = returning(have: 4, bounds: bounds)
        for seq in 5...9 as ClosedRange<EntrySequence> { socket.hear(.entry(Make.entry(1, seq))) }
        socket.list([], upTo: 10)
        socket.hear(.entry(Make.entry(1, 10)))
        #expect(
            socket.takeFrames() == [
                ready([], 10), .entry(Make.entry(1, 5)), .entry(Make.entry(1, 6)),
                .gap(one, head: 9), .entry(Make.entry(1, 10)),
            ])
    }

    @Test("A conversation that was left is streamed up to the client's own last entry")
    func left() {
        let view = Make.view(1, head: 5, hasLeft: true)
        socket.list([view], upTo: 20)
        var page = Make.page(1, 5...5)
        page.entries = [Make.membership(1, 5, .removed)]
        socket.answer(.page(page))
        socket.hear(.entry(Make.entry(1, 6)))
        #expect(
            socket.takeFrames() == [ready([view], 20), .entry(Make.membership(1, 5, .removed))])
    }

    @Test("During a resume a ping is answered with the position the client came with")
    func pingDuringResume() {
        socket.say(.ping, id: "p")
        #expect(
            socket.takeFrames() == [.pong(serverTimeMs: socket.moment.wallMs, position: .at(10))])
    }

    @Test("A send during a resume is answered in its place behind the tail")
    func sendDuringResume() {
        socket.say(Make.send(1, 1), id: "s")
        let view = Make.view(1, head: 5)
        socket.list([view], upTo: 20)
        socket.answer(.result(.sent(Make.sent(1, 6, 1))))
        socket.answer(.page(Make.page(1, 5...5)))
        #expect(
            socket.takeFrames() == [
                ready([view], 20), .entry(Make.entry(1, 5)), .sent(Make.sent(1, 6, 1)),
            ])
    }

    @Test("A node that cannot list the changes closes, and the client may come back")
    func changesFail() {
        socket.answer(.failure(ServiceError(.unavailable, "busy", retryAfterMs: 300)))
        #expect(socket.closed == .internal)
        #expect(socket.takeFrames().last == .closing(.internal, waitMs: 300))
    }

    @Test("A tail that cannot be read becomes a gap")
    func tailFails() {
        let view = Make.view(1, head: 5)
        socket.list([view], upTo: 20)
        socket.answer(.failure(ServiceError(.unavailable, "busy")))
        #expect(socket.takeFrames() == [ready([view], 20), .gap(one, head: 5)])
    }

    @Test("A resume that names too many conversations is refused")
    func tooMany() {
        socket = Socket()
        let have = (1...201).map { HaveMark(conversation: Make.conversation($0), seq: 1) }
        socket.say(.auth(.token("t"), resume: Resume(epoch: 1, position: .at(1), have: have)))
        #expect(socket.questions.isEmpty)
        #expect(socket.closed == nil)
    }
}
