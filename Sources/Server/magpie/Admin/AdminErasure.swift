import ArgumentParser
import Gateway
import MagpieServer

extension Admin {
    /// `magpie admin erasure`: whether what was erased has left the disks.
    struct Erasure: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check that erased content has left the disks of all nodes, or hasten that.",
            discussion: """
                Examples:
                  magpie admin erasure verify "a few words of the message"
                  magpie admin erasure purge
                """,
            subcommands: [Verify.self, Purge.self])
    }
}

extension Admin.Erasure {
    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Search the raw files of every node for a text.",
            discussion: """
                Each node reads its log, all versions of all rows, its search index, its uploads \
                and whatever else lies in its data directory, and names the places of its \
                backups, which it does not search. It also names open reports that keep a copy. It \
                ends with 0 when all nodes were searched and none has the text. Give words that no \
                other message has, as they were written.

                Examples:
                  magpie admin erasure verify "the safe's code is 4711"
                  magpie admin erasure verify - < text-kept-out-of-the-shell-history
                """)
        @Argument(help: "At least 8 bytes; - reads a line from standard input.") var text: String
        @OptionGroup var target: Admin.Target

        func run() async throws {
            let text = text == "-" ? readLine() ?? "" : text
            try await onEveryNode(target) { number, node in
                if !target.json { say("node \(number) is searching…") }
                let body = try await node.ask(.searchFiles(text: text), seconds: 86_400)
                let result = try ErasureFindings(body: body)
                let searched = "\(counted(result.files, "file")), \(sized(result.bytes.value))"
                let verdict = result.found.isEmpty ? "not found in" : "FOUND in some of"
                let reports = (result.reports ?? []).map {
                    "  an open report holds it; see: magpie admin report close \($0)"
                }
                let lines =
                    ["node \(number): \(verdict) \(searched)"] + reports
                    + result.found.map { "  \($0)" }
                    + result.failures.map { "  not searched: \($0)" }
                    + (result.backups ?? []).map { "  backups may still hold it: \($0)" }
                let json = try AdminAnswer.text(of: FromNode(node: number, answer: result))
                for line in target.json ? [json] : lines { print(line.escaped) }
                return result.found.isEmpty && result.failures.isEmpty
            }
            if !target.json { say("Only these very bytes were sought: capitals and spaces count.") }
        }
    }

    struct Purge: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Have erased content leave every disk now, instead of within hours.",
            discussion: """
                Each node goes on in the background, and rewrites the tables and the parts of its \
                search index that hold erased messages. 'magpie admin erasure verify' shows when \
                it is done. Uploads still take up to 90 minutes after the erasure.

                Example:
                  magpie admin erasure purge
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await onEveryNode(target) { number, node in
                _ = try await node.ask(.purge)
                let done = FromNode(node: number, answer: AdminAnswer.Done())
                print(target.json ? try AdminAnswer.text(of: done) : "node \(number) has begun")
                return true
            }
        }
    }
}

extension ErasureFindings: ReadableAnswer {}

/// One node's answer, with the node's number as a further field.
private struct FromNode<Answer: Encodable>: Encodable {
    private enum CodingKeys: CodingKey { case node }

    let node: UInt16
    let answer: Answer

    func encode(to encoder: any Encoder) throws {
        try answer.encode(to: encoder)
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(node, forKey: .node)
    }
}

/// Fails at the end unless `body` has returned true for all.
private func onEveryNode(
    _ target: Admin.Target, _ body: (UInt16, OperatorAccess) async throws -> Bool
) async throws {
    let server = try await target.access.find()
    let nodes = try NodeList(body: await server.ask(.nodes)).nodes
    var isGood = true
    for node in nodes {
        do {
            if try await !body(node.node, nodes.count == 1 ? server : server.at(node.url)) {
                isGood = false
            }
        } catch let failure as CommandFailure {
            say("node \(node.node): \(failure)")
            isGood = false
        }
    }
    if !isGood { throw ExitCode.failure }
}
