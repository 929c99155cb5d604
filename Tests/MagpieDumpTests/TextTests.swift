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
            user: anna, name: "anna", displayName: "Anna", credential: [1],
            device: DeviceID(high: 1, low: 1), deviceName: "")
        let commands: [Command] =
            [
                .createAccount(account),
                .createGroup(
                    NewGroup(conversation: group, creator: anna, members: [], title: "Hut")),
            ]
            + changes.enumerated().map { number, change in
                let author = Author(user: anna, cid: ClientMessageID(high: 1, low: UInt64(number)))
                return .message(in: group, peer: nil, by: author, change)
            }
        var engine = ChatEngine(shard: 2)
        for command in commands {
            let batch = CommandBatch(stampMs: 1_760_000_000_000, level: .newest, [command])
            tree.apply(try engine.apply(batch, view: tree.snapshot()).batch)
            tree.cut(state: []) { _ in }
            scheduler.runUntilIdle()
        }
        tree.close()
    }

    @Test func rowsShowTheirTextAndNames() throws {
        var lines: [String] = []
        let places = Places(disk)
        let keys = KeyText(text: ChatText(around: "/data/tree", places: places))
        try TableInspector(
            places: places, report: Report(isJSON: false) { lines.append($0) }, keys: keys
        )
        .scan("/data")
        let line = try #require(lines.first { $0.contains("lantern") })
        #expect(line.hasPrefix("  entry \(group) (\"Hut\") seq 2"))
        #expect(line.hasSuffix("2025-10-09 08:53:20 UTC \(anna) (@anna): \"lantern\\u001b[2J\""))
        #expect(try TableRows(around: "/data", places: places).user(named: "Anna") == anna)
    }

    @Test func anExportHasMessagesAsTheyAreNow() throws {
        var text = ""
        try TreeCommands.Export.parse(["/data"]).export(
            TableRows(around: "/data", places: Places(disk))
        ) {
            text += $0
        }
        let lines = text.split(separator: "\n")
        #expect(lines.count == 3 && !text.contains("oops"))
        #expect(
            lines.last?.hasPrefix(#"{"type":"message","seq":2,"at":"2025-10-09T08:53:20Z""#) == true
        )
    }
}
