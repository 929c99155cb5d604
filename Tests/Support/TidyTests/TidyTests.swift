import Testing

@testable import Tidy

@Suite struct TidyTests {
    private func findings(_ text: String, path: String = "Sources/Cluster/RaftCore/A.swift")
        -> [String]
    {
        CodeRules.check(SourceFile(path: path, text: text)).map(\.message)
    }

    @Test(
        "An import that the table does not name is found, however it is written",
        arguments: [
            "import LSMTree", "package import ChatNode", "@preconcurrency import Foundation",
            "@testable private import Glibc", "import struct Platform.Clock",
        ])
    func forbiddenImport(line: String) {
        #expect(findings(line + "\n").count == 1)
    }

    @Test("Imports that the table names, and words in comments and strings, pass")
    func allowedImport() {
        #expect(findings("import Bytes\nimport Synchronization\n// import LSMTree\n").isEmpty)
        #expect(findings("let a = \"import Foundation try! fatalError(\"\n").isEmpty)
        #expect(findings("import Glibc\n", path: "Sources/Base/Platform/A.swift").isEmpty)
        #expect(findings("import LSMTree\n", path: "Tests/Cluster/RaftCoreTests/A.swift").isEmpty)
    }

    @Test("The replicated store may not import the chat, whatever its row says")
    func layers() {
        let store = "Sources/Cluster/ShardStore/A.swift"
        let files = [
            SourceFile(path: store, text: "package import ChatModel\n"),
            SourceFile(path: "Sources/Chat/ChatModel/A.swift", text: "import ShardStore\n"),
        ]
        #expect(TreeRules.layers(files).map(\.path) == [store])
        #expect(TreeRules.layers([SourceFile(path: "Sources/New/A/A.swift", text: "")]).count == 1)
    }

    @Test(
        "Banned words are found in code",
        arguments: [
            "let a = try! b()", "fatalError(\"x\")", "try await Task.sleep(for: .seconds(1))",
            "DispatchQueue.main.async {}", "print(\"x\")", "// TO" + "DO later",
        ])
    func bans(line: String) {
        #expect(findings("    " + line + "\n").count == 1)
    }

    @Test(
        "Only one folder compares with old levels",
        arguments: ["level >= .third", "a.level() == .first", "ShardLevel.second"])
    func oldLevels(code: String) {
        #expect(findings("let a = \(code)\n").count == 1)
        #expect(findings("let a = \(code)\n", path: House.oldData + "/A.swift").isEmpty)
        #expect(findings("let a = level < .newest\n").isEmpty)
    }

    @Test("Unchecked code needs a reason on the line above")
    func reasons() {
        let bare = "final class A: @unchecked Sendable {}\n"
        #expect(findings(bare).count == 1)
        #expect(findings("// Protected by the lane.\n" + bare).isEmpty)
    }

    @Test("Declarations that others use need a doc comment, attributes in between or not")
    func documentation() {
        #expect(findings("package func a() {}\n").count == 1)
        #expect(findings("/// Says.\n@inline(__always)\npackage func a() {}\n").isEmpty)
        #expect(findings("package import Bytes\nfunc b() {}\n").isEmpty)
        #expect(findings("package extension Int {}\n").isEmpty)
        #expect(findings("package let a: Int\n").isEmpty)
        #expect(findings("public let a: Int\n").count == 1)
        #expect(findings("package init(a: Int) {}\n").isEmpty)
    }

    @Test("Long files, lines and functions are found")
    func sizes() {
        let long = String(repeating: "let a = 1\n", count: 501)
        #expect(findings(long).count == 1)
        #expect(findings("let a = \"" + String(repeating: "x", count: 100) + "\"\n").count == 1)
        let body = String(repeating: "    x += 1\n", count: 70)
        #expect(findings("func f() {\n" + body + "}\n").count == 1)
        #expect(findings("func f() {\n" + body.dropLast(22) + "}\n").isEmpty)
        #expect(findings("protocol P {\n    func f()\n}\nclass A {\n" + body + "}\n").isEmpty)
    }

    @Test("A format needs its page and its golden file")
    func formats() {
        let code = "Sources/Storage/RecordLog/RecordLogFormat.swift"
        #expect(TreeRules.formats([code]).count == 2)
        let page = "docs/formats/record-log.md"
        let golden = "Tests/Storage/RecordLogTests/Golden/one.log"
        #expect(TreeRules.formats([code, page, golden]).isEmpty)
    }

    @Test("A document has one title and no dead links")
    func documents() {
        let text = "# A\n[b](b.md) [c](../c/d.md#x) [w](https://example.org)\n```\n# no\n```\n"
        let good = TreeRules.document(path: "docs/a.md", text: text) {
            ["docs/b.md", "c/d.md"].contains($0)
        }
        #expect(good.isEmpty)
        let bad = TreeRules.document(path: "docs/a.md", text: text + "# B\n") { _ in false }
        #expect(bad.count == 3)
    }

    @Test("Only what belongs there lies at the top")
    func topLevel() {
        #expect(TreeRules.topLevel(["Sources", ".ci", "README.md"]).isEmpty)
        #expect(TreeRules.topLevel(["data"]).count == 1)
    }

    @Test("Documents name no days, but for the changelog and what stands in code")
    func dates() {
        func findings(_ line: String, _ path: String = "docs/a.md") -> Int {
            TreeRules.document(path: path, text: "# A\n\(line)\n") { _ in true }.count
        }
        for line in ["as of 30 November", "on May 3, 2026", "since 2026-05-03", "in May 2026"] {
            #expect(findings(line) == 1, "\(line)")
            #expect(findings(line, "docs/CHANGELOG.md") == 0)
            #expect(findings("`\(line)`") == 0 && findings("```\n\(line)\n```") == 0)
        }
        #expect(findings("May 20 seeds, 2026 of them, at 2.0") == 0)
    }

    @Test("A row of the import table names nothing that its target does not import")
    func slack() {
        let file = SourceFile(path: "Sources/Chat/FanOut/A.swift", text: "import Bytes\n")
        #expect(TreeRules.slack([file]).map(\.message).allSatisfy { $0.contains("ChatModel") })
        #expect(TreeRules.slack([file]).count == 1)
        let better = SourceFile(path: "Sources/Chat/FanOut/A.swift", text: "import ChatModel\n")
        #expect(TreeRules.slack([better]).isEmpty)
    }

    @Test("The subject of a commit has at most 72 characters")
    func subjects() {
        let long = String(repeating: "a", count: 73)
        #expect(TreeRules.subjects([String(long.dropLast())]).isEmpty)
        #expect(TreeRules.subjects([long]).count == 1)
    }
}
