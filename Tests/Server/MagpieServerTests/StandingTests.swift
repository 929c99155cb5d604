import ChatModel
import Testing

@testable import MagpieServer

@Suite struct StandingTests {
    private let ada = UserID(hash: [UInt8](0..<16))
    private let ben = UserID(hash: [UInt8](16..<32))

    private func passed(atMs: Milliseconds) -> Standing {
        var standing = Standing(token: "12345678a b")
        standing.pass(atMs: atMs, isDescribed: true)
        return standing
    }

    /// How many answers it takes to lose Ada while Ben gets `others`, or passes if that is nil.
    private func answersUntilLost(_ answer: Standing.Doubt, others: Standing.Doubt?) -> Int? {
        var (own, other) = (passed(atMs: 1), passed(atMs: 1))
        for count in 1...1_000 {
            let nowMs = Milliseconds(count + 1)
            let sample = Standing.Sample([(ada, own), (ben, other)])
            own.add(answer, about: ada, among: sample, atMs: nowMs)
            if let others {
                other.add(others, about: ben, among: sample, atMs: nowMs)
            } else {
                other.pass(atMs: nowMs, isDescribed: true)
            }
            if own.isLost { return count }
            own = Standing(stored: own.stored)
        }
        return nil
    }

    @Test("Doubt weighs by what the provider says about others")
    func weights() {
        #expect(answersUntilLost(.failed, others: nil) == 8)
        #expect(answersUntilLost(.bare, others: nil) == 8)
        #expect(answersUntilLost(.failed, others: .failed) == nil)
        #expect(answersUntilLost(.bare, others: .bare) == 253)
        #expect(answersUntilLost(.refused, others: nil) == 8)
        #expect(answersUntilLost(.refused, others: .refused) == 253)
    }

    @Test("One account that passes does not single out a majority that fails")
    func majority() {
        var own = passed(atMs: 1)
        own.add(.failed, about: ada, among: Standing.Sample([]), atMs: 2)
        let failing = (1...2).map { (UserID(hash: [UInt8](repeating: $0, count: 16)), own) }
        var count = 0
        while !own.isLost, count < 1_000 {
            count += 1
            let nowMs = Milliseconds(count + 2)
            let sample = Standing.Sample(failing + [(ben, passed(atMs: nowMs))])
            own.add(.failed, about: ada, among: sample, atMs: nowMs)
        }
        #expect(count == 287)
    }

    @Test(
        "Only words about the token or the account reject a refresh at once",
        arguments: [
            (400, #"{"error":"x","error_description":"Refresh token expired."}"#, "rejected"),
            (400, #"{"error":"invalid_scope"}"#, "refused"),
            (400, #"{"error":"Bad Request"}"#, "refused"),
            (500, #"{"error":"invalid_request"}"#, "failed"),
            (502, "<html>", "fault"), (403, "", "fault"),
        ])
    func answers(status: Int, body: String, kind: String) {
        let error = ErrorAnswer(status: status, body: Array(body.utf8)).error(of: .refresh, to: "u")
        #expect("\(error)".hasPrefix(kind))
    }

    @Test("A passed check ends all doubt")
    func recovery() {
        var standing = passed(atMs: 1)
        for _ in 0..<7 { standing.add(.bare, about: ada, among: Standing.Sample([]), atMs: 2) }
        standing.pass(atMs: 3, isDescribed: false)
        #expect(standing == passed(atMs: 3))
    }

    @Test("Tokens are stored with notes, and read also without")
    func storedForms() {
        let standing = passed(atMs: 7)
        #expect(standing.stored == "* 1 7 0 12345678a b")
        #expect(Standing(stored: "* 1 7 0 12345678a b") == standing)
        for old in ["", "12345678* 1 7 0 a"] { #expect(Standing(stored: old).token == old) }
    }
}
