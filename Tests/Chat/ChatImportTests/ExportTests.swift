import ChatImport
import Foundation
import Fuzz
import TestSupport
import Testing

@Suite struct ExportTests {
    private func withFolder(_ files: [String: String], _ body: (String) throws -> Void) throws {
        let root = NSTemporaryDirectory() + "/export-\(UUID())/"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for (name, text) in files {
            let file = URL(fileURLWithPath: root + name)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        try body(root)
    }

    @Test("no path leads out of the export")
    func confinement() throws {
        try withFolder(["secret": "no", "x/ok": "yes", "x/.ssh/key": "no", "x2/a": "no"]) { root in
            let links = ["x/link": root + "secret", "x/up": root, "x/twin": root + "x2/a"]
            for (link, target) in links {
                try FileManager.default.createSymbolicLink(
                    atPath: root + link, withDestinationPath: target)
            }
            let paths = [
                "../secret", root + "secret", "link", "up/secret", "twin", ".ssh/key", "ok",
            ]
            let messages = paths.enumerated().map {
                #"{"id":\#($0),"type":"","date":"2024-03-15T12:00:00","from":"A","file":"\#($1)"}"#
            }
            try Data(#"{"messages":[\#(messages.joined(separator: ","))]}"#.utf8)
                .write(to: URL(fileURLWithPath: root + "x/result.json"))
            for path in ["x", "x/result.json"] {
                let chat = try Imported(Export(path: root + path, timeZone: .gmt))
                #expect(try chat.messages.flatMap(\.files).map(chat.contents) == ["yes"])
                #expect(chat.reasons.count == 6)
            }
        }
    }

    @Test("a lone WhatsApp text takes only WhatsApp's own files from the folder around it")
    func neighbours() throws {
        let names = ["taxes.pdf", "IMG-20240315-WA0001.jpg"]
        let text = names.map { "15/03/2024, 12:00 - A: \($0) (file attached)\n" }.joined()
        try withFolder(["chat.txt": text, names[0]: "1", names[1]: "2"]) { root in
            for (path, expected) in [("chat.txt", [names[1]]), ("", names)] {
                let chat = try Imported(Export(path: root + path, timeZone: .gmt))
                #expect(chat.messages.flatMap(\.files).map(\.name) == expected)
            }
        }
    }

    @Test("an export that was sent as an attachment is not taken for the export")
    func nested() throws {
        let (chat, other) = ("15/03/2024, 12:00 - A: x", #"{"chats": {"list": []}}"#)
        #expect(
            try Imported(zip: ["_chat.txt": chat, "a.json": other]).export.program == .whatsApp)
        #expect(
            try Imported(zip: ["a.json": other, "b/_chat.txt": chat]).export.program == .telegram)
    }

    @Test(
        "names in code page 437 are read, and those in other pages are refused",
        arguments: [
            ("общий", [0xAE, 0xA1, 0xE9, 0xA8, 0xA9]), ("雑談", [0x8E, 0x47, 0x92, 0x6B]),
            // The second byte of 表 is a backslash.
            ("発表", [0x94, 0xAD, 0x95, 0x5C]), ("café", [0x63, 0x61, 0x66, 0x82]),
        ] as [(String, [UInt8])])
    func codePages(name: String, spelling: [UInt8]) throws {
        // The writer knows only UTF-8, so a name of the same length is replaced in its output.
        let blank = String(repeating: "#", count: spelling.count)
        let files = [
            "\(blank)x/users.json": #"[{"id": "U1"}]"#,
            "\(blank)x/channels.json": #"[{"id": "C1", "name": "\#(name)"}]"#,
            "\(blank)x/\(blank)/2024-03-15.json":
                #"[{"user": "U1", "ts": "1.1", "files": [{"id": "F1", "name": "\#(name).txt"}]}]"#,
            "\(blank)x/\(blank)/attachments/F1-\(blank).txt": "hello",
        ]
        let bytes = Imported.zip(files).replacing(Array(blank.utf8), with: spelling)
        guard name == "café" else {
            let error = #expect(throws: ImportError.self) { try Imported(bytes: bytes) }
            #expect(error?.description.contains("unknown code page") == true)
            return
        }
        let chat = try Imported(bytes: bytes)
        #expect(chat.conversations.map(\.title) == [name])
        #expect(try chat.messages.flatMap(\.files).map(chat.contents) == ["hello"])
    }

    @Test("what cannot be read is named, with the remedy")
    func refusals() {
        let chat = "15/03/2024, 12:00 - A: x"
        let cases: [([String: String], String)] = [
            (["messages.html": #"<div class="page_wrap">"#], "Machine-readable JSON"),
            (["a.html": #"<div class="chatlog__message">"#], "choose the format JSON"),
            (["messages/index.json": "{}"], "DiscordChatExporter"),
            (["general/2024-03-15.json": "[]"], "part of a Slack export"),
            (["a.txt": chat, "b.txt": chat], "one at a time"),
            (["a.json": #"{"messages": [{"sender_name": "A"}]}"#], "not an export"),
        ]
        for (files, words) in cases {
            #expect(complaint { try Imported(zip: files) }.contains(words))
        }
        #expect(complaint { try Imported("") }.contains("not an export"))
        #expect(complaint { try Imported("PK\u{3}\u{4}…") }.contains("incomplete"))
        #expect(
            complaint { try Imported(Export(path: "/no/such", timeZone: .gmt)) }.contains("No such")
        )
    }

    @Test("an error of the callback ends the reading and arrives unchanged")
    func callbackError() throws {
        for seed in FuzzImports.exportSeeds where seed.first != 0 {
            let export = try Export(file: MemoryFile("export", seed), timeZone: .gmt)
            #expect(throws: CancellationError.self) {
                try export.read { _ in throw CancellationError() }
            }
        }
    }

    @Test(
        "changed exports are read or refused, and keep the promises of the interface",
        arguments: FuzzImports.exportSeeds.indices)
    func mutations(seed: Int) {
        let sound = FuzzImports.exportSeeds[seed]
        #expect(FuzzImports.export(sound) == .accepted)
        var mutator = FuzzMutator(seed: UInt64(seed))
        for _ in 0..<150 { _ = FuzzImports.export(mutator.next([sound])) }
    }
}
