import ChatModel
import FanOut
import Testing

struct MarkRunsTests {
    private let users = (0..<4).map { UserID(high: 0, low: $0) }
    private let rooms = (0..<2).map { ConversationID(high: 1, low: $0) }

    private func mark(_ user: Int, _ seq: EntrySequence) -> MarkView {
        MarkView(user: users[user], delivered: seq, read: seq)
    }

    @Test("A conversation has one run, with each member's newest mark")
    func newest() {
        var runs = MarkRuns()
        runs.add(mark(0, 1), in: rooms[1], for: users)
        runs.add(mark(0, 5), in: rooms[0], for: users)
        runs.add(mark(1, 2), in: rooms[1], for: users)
        runs.add(mark(0, 2), in: rooms[1], for: users)
        let taken = runs.take()
        #expect(taken.map(\.conversation) == [rooms[1], rooms[0]])
        #expect(taken.map(\.marks) == [[mark(0, 2), mark(1, 2)], [mark(0, 5)]])
        #expect(runs.isEmpty)
    }

    @Test("A mark joins no run whose audience has a former member")
    func otherAudience() {
        var runs = MarkRuns()
        let rest = Array(users.dropLast())
        runs.add(mark(0, 1), in: rooms[0], for: users)
        runs.add(mark(1, 2), in: rooms[0], for: rest)
        runs.add(mark(0, 2), in: rooms[0], for: rest)
        let taken = runs.take()
        #expect(taken.map(\.audience) == [users, rest])
        #expect(taken.map(\.marks) == [[mark(0, 1)], [mark(1, 2), mark(0, 2)]])
    }
}
