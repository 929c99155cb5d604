import ArgumentParser
import ChatEngine
import ChatModel
import LSMTree
import Simulation
import Testing

@testable import MagpieDump

/// `--text`, `@NAME` and `db export`, over tables that the chat's own rules have written.
@Suite struct TextTests {
    private let disk = SimulatedFileSystem()
    private let anna = UserID(high: 1, low: 1)
    private let group = ConversationID(high: 1 << 60, low: 2)
    private let notes = ConversationID(high: 1 << 61, low: 3)

    /// Each command goes into tables of its own, so that old versions of rows remain.
    init() throws {
        let scheduler = SimulatedScheduler(seed: 1)
        let tree = try Tree.open(
            fileSystem: disk, directory: "/data/tree",
            options: TreeOptions(keyspaces: KeySchema.all),
            scheduler: scheduler, onFailure: { Issue.record("the tree failed: \($0)") })
        let changes: [MessageChange] = [
            .send(MessageContent(text: "lantern\u{1B}[2J")), .send(MessageContent(text: "oops")),
            .erase(3),
        ]
        let account = NewAccount(
            user: anna, name: "anna", displayName: "Anna", credential: [0xC0, 0xFF, 0xEE],
            device: DeviceID(high: 1, low: 1), deviceName: "\u{9B}2J\u{202E}")
        let commands: [Command] =
            [
                .user(.createAccount(account)),
                .conversation(
                    .createGroup(
                        NewGroup(conversation: group, creator: anna, members: [], title: "Hut"))),
            ]
            + changes.enumerated().map { number, change in
                let author = Author(user: anna, cid: ClientMessageID(high: 1, low: UInt64(number)))
                return .message(in: group, peer: nil, by: author, change)
            }
        var engine = ChatEngine(shard: 2)
        for command in commands + (try encryptionCommands()) {
            let batch = CommandBatch(stampMs: 1_760_000_000_000, level: .newest, [command])
            tree.apply(try engine.apply(batch, view: tree.snapshot()).batch)
            tree.cut(state: []) { _ in }
            scheduler.runUntilIdle()
        }
        tree.close()
    }

    /// Anna's notes to herself are encrypted.
    private func encryptionCommands() throws -> [Command] {
        let own = KnownKeys.identity(version: 1)
        let first = KnownKeys.keyEpoch(
            after: nil, in: notes, by: anna, for: [UserIdentity(user: anna, identity: own.identity)]
        )
        let record = try #require(KeyEpochRecord(first.record))
        let hash = [UInt8](repeating: 0xAB, count: KeyEpochRecord.hashBytes)
        let author = Author(user: anna, cid: ClientMessageID(high: 2, low: 1))
        let shared = SharedKeys(user: anna, keys: [.init(keyEpoch: 1, key: [4])])
        let content = KnownKeys.content(under: hash, cid: author.cid)
        return [
            .encryption(.addIdentity(anna, own)),
            .conversation(.createDirect(conversation: notes, by: anna, peer: anna)),
            .encryption(.beginKeyEpoch(record, hash: hash, keys: first.keys)),
            .message(in: notes, peer: nil, by: author, .send(content)),
            .encryption(.shareKeys(notes, by: anna, shared)),
        ]
    }

    private func scan(showsText: Bool = true, json: Bool = false) throws -> [String] {
        var lines: [String] = []
        let places = Places(disk)
        let keys = KeyText(text: showsText ? ChatText(around: "/data/tree", places: places) : nil)
        try TableInspector(
            places: places, report: Report(isJSON: json) { lines.append($0) }, keys: keys
        )
        .scan("/data")
        return lines
    }

    @Test func identitiesKeyEpochsAndEncryptedEntriesShowAsWhatTheyAre() throws {
        let lines = try scan()
        let expected = [
            ("identities \(anna)", "publicKeyStart 046b17d1f2e12c42, backup <secret>"),
            ("head \(notes)", "keyEpoch (number 1, hash abab"),
            ("key epoch \(notes)", "abababab, signer \(anna)"),
            ("wrapped keys \(notes)", "key <secret>, shared [giver \(anna)"),
            ("entry \(notes)", "key epoch 1 begins"),
            ("entry \(notes)", "encrypted, 189 bytes under hash abababababababab…"),
            ("entry \(notes)", "keys shared with \(anna) (@anna)"),
        ]
        for (key, words) in expected {
            #expect(lines.contains { $0.hasPrefix("  " + key) && $0.contains(words) }, "\(words)")
        }
    }

    @Test func rowsShowTheirTextAndNames() throws {
        let lines = try scan()
        let line = try #require(lines.first { $0.contains("lantern") })
        #expect(line.hasPrefix("  entry \(group) (\"Hut\") seq 2"))
        #expect(line.hasSuffix("2025-10-09 08:53:20 UTC \(anna) (@anna): \"lantern\\u001b[2J\""))
        #expect(try PresentRows(around: "/data", places: Places(disk)).user(named: "Anna") == anna)
    }

    @Test func everyRowIsDecodedWithoutTextOrSecrets() throws {
        let all = try scan(showsText: false).joined(separator: "\n")
        for hidden in ["lantern", "Hut", "anna", "Anna", "c0ffee", "0x", "undecodable"] {
            #expect(!all.contains(hidden), "\(hidden)")
        }
        for shown in [
            "user \(anna), change joined, role owner", "text <11 bytes>", "passwordHash <secret>",
            "usernames of shard 2 name <4 bytes> user \(anna)", "expiry 2025-11-08T08:53:20Z",
        ] {
            #expect(all.contains(shown), "\(shown)")
        }
        #expect(try !scan().joined().contains("c0ffee"))
    }

    @Test(arguments: [false, true]) func controlCharactersAreEscaped(json: Bool) throws {
        let all = try scan(json: json).joined()
        #expect(all.contains(#"\u009b2J\u202e"#) && ShownName.cleaned(all) == all)
    }

    @Test(arguments: [false, true]) func jsonHasFieldsAndTheFile(showsText: Bool) throws {
        let key = #""rowKind":"entry","keyFields":{"conversation":"\#(group)","seq":2}"#
        let line = try #require(
            try scan(showsText: showsText, json: true).first { $0.contains(key) })
        let text = showsText ? #""lantern\u001b[2J""# : #"{"hidden":"text","bytes":11}"#
        #expect(line.contains(#""fields":{"type":"message","atMs":1760000000000,"#))
        #expect(line.contains(#""text":\#(text)},"file":"/data/tree/"#))
    }

    @Test func propertiesHaveTheirBoundsInWords() throws {
        let (lines, _) = try disk.inspect {
            try TableInspector(places: $0, report: $1).properties("/data")
        }
        #expect(lines.contains { $0.contains("  entry \(group) seq 1\n  largest ") })
    }

    @Test func keysAreFoundByTitleAndByTheStartOfAnIdentifier() throws {
        func prefix(_ text: String) throws -> [UInt8] {
            try KeyLookup.prefix(text, around: "/data", places: Places(disk))
        }
        for name in ["hut", "1000", "1000000", "10000000-00", "\(group)"] {
            #expect(try prefix(name) == KeyText.parse("\(group)"), "\(name)")
            #expect(try prefix(name + "/2") == KeySchema.entry(group, 2), "\(name)")
        }
        #expect(try prefix("@anna") == KeyText.parse("\(anna)"))
        #expect(try prefix("0x1000") == [0x10, 0] && prefix("0000") == [0, 0])
        #expect(try prefix("abcd") == [0xAB, 0xCD])
        for wrong in ["Shed", "Shed/2", "1000001", "Hut/x", ""] {
            #expect(throws: UsageMistake.self, "\(wrong)") { try prefix(wrong) }
        }
    }

    @Test func aScanBeginsAndEndsAtKeysWithATitle() throws {
        let (lines, _) = try disk.inspect {
            try TableCommands.Scan.parse(["/data", "--from", "hut/2", "--to", "hut/3"])
                .scan("/data", with: TableInspector(places: $0, report: $1))
        }
        let entries = lines.filter { $0.hasPrefix("  entry ") }
        #expect(!entries.isEmpty && entries.allSatisfy { $0.contains(" seq 2 ") }, "\(lines)")
    }

    @Test func anExportHasMessagesAsTheyAreNow() throws {
        var text = ""
        try TreeCommands.Export.parse(["/data"]).export(
            PresentRows(around: "/data", places: Places(disk))
        ) {
            text += $0
        }
        let lines = text.split(separator: "\n")
        try #require(lines.count == 6 && !text.contains("oops"))
        #expect(lines[2].hasPrefix(#"{"type":"message","seq":2,"at":"2025-10-09T08:53:20Z""#))
        #expect(lines[5].hasSuffix(#""encrypted":true}"#))
    }
}
