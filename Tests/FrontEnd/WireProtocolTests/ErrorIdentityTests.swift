import Bytes
import ChatModel
import Testing
import WireProtocol

@Suite struct ErrorIdentityTests {
    private static let errors: [ServiceError] = [
        .slotMoved, .olderNodes, .shardIsDown, .lookUpExpired, .sameReaction, .noReaction,
        .unwelcome, .accountClosed, .signedOut, .invitationOver, .codeIsMissing, .wrongCode,
        .secondFactorIsLost, .secondFactorIsRequired, .diskIsFull,
        .invalid("mark.marks[0].conversation", "is missing"),
    ]

    private func betweenNodes(_ error: ServiceError) throws -> ServiceError {
        var writer = ByteWriter()
        error.write(to: &writer)
        return try writer.bytes.withUnsafeBytes {
            var reader = ByteReader($0)
            return try ServiceError(from: &reader)
        }
    }

    @Test("An error keeps its identity on every way, in whatever words", arguments: errors)
    func reworded(error: ServiceError) throws {
        let detail = error.detail
        for isReworded in [false, true] {
            try ServiceError.isReworded.withValue(isReworded) {
                #expect((error.detail != detail) == isReworded)
                let overHTTP = ProblemCodec.decode(
                    status: error.code.status, ProblemCodec.encode(error))
                for received in [overHTTP, try betweenNodes(error)] {
                    #expect(received.code == error.code && received.reason == error.reason)
                    #expect(received.field == error.field)
                    #expect(received.retryAfterMs == error.retryAfterMs)
                    if !isReworded { #expect(received.detail == detail) }
                }
            }
        }
    }

    @Test("The sentences that the manual of 0.5.0 shows still begin their errors")
    func releasedSentences() {
        #expect(ServiceError.codeIsMissing.detail.hasPrefix("code: this account also needs"))
        #expect(ServiceError.wrongCode.detail.hasPrefix("code: is wrong"))
        #expect(ServiceError.secondFactorIsRequired.detail.hasPrefix("second factor:"))
    }

    @Test("An error of 0.5.0, which has only its sentence, gets its reason")
    func fromRelease() {
        let moved = ServiceError(
            received: .unavailable, detail: "the shard was just split: repeat the request",
            retryAfterMs: 100)
        #expect(moved == .slotMoved && moved != .shardIsDown)
    }
}
