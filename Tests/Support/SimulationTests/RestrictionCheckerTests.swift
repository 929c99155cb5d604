import ChatModel
import Simulation
import Testing

@Suite struct RestrictionCheckerTests {
    private let verdict = Verdict()

    @Test(
        "An attempt that passes is a violation only if the restriction forbids it",
        arguments: [
            (Restriction.blocked, Attempt.writeToGroup, Attempt.seePeer),
            (.disabled, .beWrittenTo, .useToken), (.deleted, .beSearched, .beMember),
            (.signedOutByOtherDevice, .signIn, .read),
            (.signedOutByPasswordReset, .beWrittenTo, .signIn),
        ])
    func attempts(restriction: Restriction, allowed: Attempt, forbidden: Attempt) {
        var checker = RestrictionChecker(restriction, of: "ann", verdict: verdict)
        checker.passed(forbidden, on: 1)
        checker.isInForce = true
        checker.passed(allowed, on: 1)
        #expect(verdict.violation == nil)
        checker.passed(forbidden, on: 1)
        #expect(verdict.violation?.invariant == .restriction)
    }

    @Test("A message may be stored after the acknowledgement only if it was sent before")
    func messages() {
        let (early, late) = (ClientMessageID(high: 1, low: 1), ClientMessageID(high: 1, low: 2))
        var checker = RestrictionChecker(.disabled, of: "ann", verdict: verdict)
        checker.sends(early, as: .writeToGroup)
        checker.isInForce = true
        checker.sends(late, as: .writeToGroup)
        checker.saw(early, on: 1)
        #expect(verdict.violation == nil)
        checker.saw(late, on: 1)
        #expect(verdict.violation?.invariant == .restriction)
    }
}
