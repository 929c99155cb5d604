import ChatModel
import Fuzz
import LSMTree
import Testing

@testable import ChatEngine

/// What the features that know only text do in an encrypted conversation.
@Suite struct EncryptedMessageTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let file = MediaReference(blob: Make.blob(1), name: "")
    private var world = World()
    private let group: ConversationID

    /// Seq 3 is a plain message, and seq 4 begins the first key epoch.
    init() throws {
        group = try world.group([ann, bob])
        try world.send("before", by: ann, to: group, cid: 1)
        try world.renew(group, by: ann)
    }

    private func message(_ seq: EntrySequence) throws -> Message? {
        guard case .message(let message)? = try world.ask.search.entry(group, seq)?.body else {
            return nil
        }
        return message
    }

    private func holds(filling: UInt8) -> Bool {
        world.holds([UInt8](repeating: filling, count: 100))
    }

    @Test mutating func anyRepeatOfAnIDIsADuplicateEvenUnderAStaleKeyEpoch() throws {
        try world.change(.send(.encrypted(under: 1)), by: ann, in: group, cid: 2)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: bob, users: [bob], role: nil)))
        for (cid, seq) in [(1, 3), (2, 5)] as [(UInt64, EntrySequence)] {
            let again = MessageChange.send(.encrypted(under: 9, filling: 1))
            guard case .sent(let sent) = try world.change(again, by: ann, in: group, cid: cid)
            else {
                throw Stop()
            }
            #expect(sent.isDuplicate && sent.seq == seq)
        }
    }

    @Test mutating func editsAndErasuresLeaveNoEarlierCiphertext() throws {
        try world.change(.send(.encrypted(under: 1, filling: 0xA1)), by: ann, in: group)
        try world.renew(group, by: bob)
        let old = try world.change(.edit(5, .encrypted(under: 1)), by: ann, in: group)
        #expect(old.code == .staleKeyEpoch && holds(filling: 0xA1))
        try world.change(.edit(5, .encrypted(under: 2, filling: 0xA2)), by: ann, in: group)
        #expect(!holds(filling: 0xA1) && holds(filling: 0xA2))
        try world.change(.erase(5), by: ann, in: group)
        #expect(!holds(filling: 0xA2))
    }

    @Test mutating func anEarlierPlainMessageIsErasedButNotEdited() throws {
        for content in [MessageContent(text: "after"), .encrypted(under: 1)] {
            #expect(
                try world.change(.edit(3, content), by: ann, in: group).code == .permissionDenied)
        }
        #expect(try world.change(.erase(3), by: ann, in: group).code == nil)
    }

    @Test mutating func aMessageStaysWhenOnlyItsFilesExpire() throws {
        try world.change(.send(.encrypted(under: 1, media: [file])), by: ann, in: group)
        func expiry(ofFiles: Bool) -> Command {
            .retention(group, .expire(Expiry(upTo: 5, isOfFiles: ofFiles), revision: 0, dueMs: 0))
        }
        #expect(try world.run(expiry(ofFiles: true)) == .done)
        #expect(try message(5)?.content == .encrypted(under: 1))
        #expect(try world.run(expiry(ofFiles: false)) == .done)
        #expect(try message(5)?.isErased == true && !holds(filling: 0xEE))
        #expect(
            try world.ask.encryption.keyEpochs(of: group, asker: bob, after: 0)?.keyEpochs.count
                == 1)
    }

    @Test mutating func anExportSaysThatAMessageIsEncryptedAndHasNoFiles() throws {
        try world.change(.send(.encrypted(under: 1, media: [file])), by: ann, in: group)
        let messages = try world.ask.exports.exportMessages(of: group, for: bob, after: 3).messages
        let line = try #require(try world.ask.exports.exportLines(messages).first)
        #expect(line.hasSuffix(#"},"encrypted":true}"# + "\n") && !line.contains(#""text""#))
        #expect(messages.first?.message.content.media == [])
    }

    @Test mutating func anImportBringsNeitherMessagesNorMembers() throws {
        let imported = ImportedConversation(
            kind: .group, title: "", description: "", owner: ann, members: [Make.user(3)], atMs: 1)
        #expect(try world.run(.imported(group, .open(imported))) == .done && world.told.isEmpty)
        let messages = Command.imported(group, .messages([Samples.importedMessage]))
        #expect(try world.run(messages) == .refused(.onlyEncrypted))
    }

    @Test("Mending keeps it encrypted, whichever records are lost", arguments: [0, 1, 2])
    mutating func mending(keptRecords: UInt8) throws {
        try world.renew(group, by: ann)
        let records = [1, 2].dropFirst(Int(keptRecords)).map { KeySchema.keyEpoch(group, $0) }
        for key in records + [KeySchema.head(group)] { world.rows.put(.conversations, key, nil) }
        try world.mend(group)
        let page = try world.ask.encryption.keyEpochs(of: group, asker: bob, after: 0)
        #expect(page?.keyEpochs.count == Int(keptRecords))
        let plain = try world.change(.send(MessageContent(text: "hi")), by: ann, in: group)
        #expect(plain == .refused(.onlyEncrypted))
        try world.renew(group, by: bob)
        let next = MessageChange.send(.encrypted(under: keptRecords + 1))
        #expect(try world.change(next, by: ann, in: group).code == nil)
    }
}
