import ChatEngine
import ChatModel
import Testing

@Suite struct OwnSettingsTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private var world = World()
    private let group: ConversationID

    init() throws { group = try world.group([ann, bob]) }

    @discardableResult
    private mutating func set(_ fill: (inout OwnSettings) -> Void) throws -> ErrorCode? {
        var change = OwnSettings()
        fill(&change)
        return try world.run(.people(.setOwn(group, bob, change))).code
    }

    private var own: OwnSettings? { get throws { try world.ask.ownSettings(of: bob, in: group) } }

    @Test mutating func twoDevicesAddToTheSavedMessagesAndKeepTheSection() throws {
        let seqs = try (0..<3).map { _ in try world.send("x", by: ann, to: group).seq }
        try set { ($0.section, $0.saved) = ("Work", [seqs[2]]) }
        try set { $0.saved = [seqs[0], seqs[2]] }
        try set { $0.draft = "later" }
        #expect(try own?.saved == [seqs[0], seqs[2]] && own?.section == "Work")
        try world.run(
            .conversation(.changeMembers(conversation: group, by: bob, users: [bob], role: nil)))
        #expect(try set { $0.saved = [seqs[1]] } == .notFound)
        #expect(try set { $0.unsaved = [seqs[0]] } == nil)
        #expect(try own?.saved == [seqs[2]])
    }

    @Test mutating func onlyMessagesAreSavedAndOnlySoMany() throws {
        let erased = try world.send("x", by: ann, to: group).seq
        try world.submit(.erase(erased), by: ann, in: group)
        #expect(try set { $0.saved = [1] } == .invalidArgument)
        #expect(try set { $0.saved = [erased] } == .gone)
        #expect(try set { $0.saved = [.max] } == .notFound)
        #expect(try set { $0.saved = Array(1...1_001) } == .conflict)
        #expect(try own == nil)
    }
}
