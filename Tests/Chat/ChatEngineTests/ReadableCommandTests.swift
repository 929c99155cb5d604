import ChatEngine
import ChatModel
import Testing

@Suite struct ReadableCommandTests {
    @Test("A batch with a command of a later release is not readable")
    func later() {
        let known = CommandCodec.encode(.user(.setLastSeen(user: UserID(high: 1, low: 2), atMs: 3)))
        var later = known
        later[1] = 99
        #expect(CommandCodec.isReadable([known]))
        for command in [later, [], [200, 1], known + [0]] {
            #expect(!CommandCodec.isReadable([known, command]))
        }
    }
}
