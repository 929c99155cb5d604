import ChatModel
import Testing

@testable import Session

struct MarkWindowTests {
    @Test("A hundred sessions whose marks come 2 ms apart propose them at the same moment")
    func together() {
        var window = MarkWindow()
        let mark = MarkRequest(conversation: Make.conversation(1), delivered: nil, read: 3)
        for number in 0..<100 as Range<Milliseconds> {
            var socket = Socket()
            socket.signIn()
            socket.pass(2 * number)
            socket.moment.marksDueMs = window.join(marks: 1, at: socket.moment.nowMs)
            socket.say(.mark([mark]))
            socket.pass(249 - 2 * number)
            #expect(socket.questions.isEmpty)
            socket.pass(1)
            #expect(socket.asked == [.submit(.mark(mark), socket.identity)])
        }
    }

    @Test("A window that is over or full is followed by a whole new one")
    func next() {
        var window = MarkWindow()
        let joins: [(marks: Int, atMs: Milliseconds)] = [
            (1, 1_000), (1, 1_249), (MarkWindow.marksMax - 1, 1_250), (1, 1_260), (1, 1_270),
        ]
        let ends = joins.map { window.join(marks: $0.marks, at: $0.atMs) }
        #expect(ends == [1_250, 1_250, 1_500, 1_500, 1_520])
    }
}
