import Bytes
import ChatModel
import Session

/// What a relay has yet to send over one link, and what it awaits an answer to.
struct UpwardQueue {
    typealias Reply = @Sendable (SessionAnswer) -> Void

    private struct Question {
        let user: UserID?
        let cost: Int
        let reply: Reply
    }

    private var incoming: [[UInt8]] = []
    /// In reverse order.
    private var outgoing: [[UInt8]] = []
    private var lastNumber: UInt64 = 0
    private var questions: [UInt64: Question] = [:]
    private var userBytes: [UserID?: Int] = [:]
    private(set) var askedBytes = 0
    private(set) var unsentBytes = 0

    /// False if too much is unanswered. One user gets a small share of the link, and all who have
    /// not signed in yet a quarter.
    mutating func ask(
        _ body: UpwardFrame.Body, for socket: UInt64, of user: UserID?, reply: @escaping Reply
    ) -> Bool {
        let bytes = UpwardFrame(number: lastNumber + 1, socket: socket, body).packed
        let cost = bytes.count + LinkLimits.questionOverhead
        let share = user == nil ? LinkLimits.askedBytesMax / 4 : LinkLimits.userAskedBytesMax
        guard askedBytes + cost <= LinkLimits.askedBytesMax,
            userBytes[user, default: 0] + cost <= share,
            bytes.count <= LinkLimits.upwardBytesMax
        else { return false }
        append(bytes)
        questions[lastNumber] = Question(user: user, cost: cost, reply: reply)
        askedBytes += cost
        userBytes[user, default: 0] += cost
        return true
    }

    /// A full queue drops all notices but `attach` and `detach`, as a busy node does.
    mutating func tell(_ body: UpwardFrame.Body, for socket: UInt64) {
        switch body {
        case .attach, .detach: break
        default: if unsentBytes > LinkLimits.hintBytesMax { return }
        }
        append(UpwardFrame(number: lastNumber + 1, socket: socket, body).packed)
    }

    mutating func takeReply(to number: UInt64) -> Reply? {
        guard let question = questions.removeValue(forKey: number) else { return nil }
        askedBytes -= question.cost
        let left = userBytes[question.user, default: 0] - question.cost
        userBytes[question.user] = left > 0 ? left : nil
        return question.reply
    }

    /// Those who still wait, the oldest first.
    var replies: [Reply] { questions.sorted { $0.key < $1.key }.map(\.value.reply) }

    mutating func popFirst() -> [UInt8]? {
        if outgoing.isEmpty { outgoing = exchange(&incoming, with: []).reversed() }
        guard let bytes = outgoing.popLast() else { return nil }
        unsentBytes -= Self.memory(of: bytes)
        return bytes
    }

    private mutating func append(_ bytes: [UInt8]) {
        lastNumber += 1
        unsentBytes += Self.memory(of: bytes)
        incoming.append(bytes)
    }

    private static func memory(of frame: [UInt8]) -> Int { frame.count + 128 }
}
