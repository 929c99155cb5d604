import ArgumentParser
import MagpieServer
import WireProtocol

/// `magpie admin erasure`: whether what was erased has left the disks.
struct AdminErasure: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erasure",
        abstract: "Check that erased content is gone from all disks, or purge it now.",
        discussion: """
            Examples:
              magpie admin erasure verify "a few words of the message"
              magpie admin erasure purge
              magpie admin erasure copies
            """,
        subcommands: [Verify.self, Purge.self, Copies.self, DeleteCopy.self])
}

extension AdminErasure {
    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Search the raw files of every node for a text.",
            discussion: """
                Each node reads its log, all versions of all rows, its search index, its uploads \
                and anything else in its data directory, and lists its side copies. Backups are \
                not searched. The command also lists open reports that keep a copy. It exits with \
                0 if all nodes were searched and none has the text. Give words that appear in no \
                other message, exactly as they were written.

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
                let result = try await node.ask(ClusterCalls.searchFiles(text), seconds: 86_400)
                let searched = "\(counted(result.files, "file")), \(sized(result.bytes.value))"
                let verdict = result.found.isEmpty ? "not found in" : "FOUND in some of"
                let reports = (result.reports ?? []).map {
                    "  an open report holds it; see: magpie admin report close \($0)"
                }
                var lines = ["node \(number): \(verdict) \(searched)"] + reports
                lines += result.found.map { "  \($0)" }
                if !result.found.isEmpty {
                    lines.append(
                        "  erased text leaves the node's own files with: magpie admin erasure purge"
                    )
                }
                lines += result.failures.map { "  not searched: \($0)" }
                lines += (result.copies ?? []).map { "  side copy: \($0.text)" }
                lines += (result.backups ?? []).map { "  backups may still hold it: \($0)" }
                let json = try OperatorJSON.text(of: FromNode(node: number, answer: result))
                for line in target.json ? [json] : lines { print(line.escaped) }
                return result.found.isEmpty && result.failures.isEmpty
            }
            if !target.json { say("Only these very bytes were sought: capitals and spaces count.") }
        }
    }

    struct Purge: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "purge",
            abstract: "Purge erased content from every disk now, instead of within hours.",
            discussion: """
                In the background, each node rewrites the tables and the parts of its search index \
                that hold erased messages. 'magpie admin erasure verify' shows when it is done. \
                Uploads still take up to 90 minutes after the erasure.

                Example:
                  magpie admin erasure purge
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await onEveryNode(target) { number, node in
                try await node.ask(ClusterCalls.purge())
                let done = FromNode(node: number, answer: OperatorJSON.Done())
                print(target.json ? try OperatorJSON.text(of: done) : "node \(number) has begun")
                return true
            }
        }
    }

    struct Copies: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "copies",
            abstract: "List every node's side copies, and when each is deleted.",
            discussion: """
                Side copies are backups, and data that upgrades, rebuilds and repairs have set \
                aside. They keep content that is erased later. Most are deleted automatically.

                Example:
                  magpie admin erasure copies
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await onEveryNode(target) { number, node in
                let copies = try await node.ask(ClusterCalls.server()).copies ?? []
                if copies.isEmpty, !target.json { print("node \(number): none") }
                for copy in copies {
                    let json = try OperatorJSON.text(of: FromNode(node: number, answer: copy))
                    print((target.json ? json : "node \(number): \(copy.text)").escaped)
                }
                return true
            }
        }
    }

    struct DeleteCopy: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete-copy",
            abstract: "Delete a side copy that the Server page asks about.",
            discussion: """
                'magpie admin erasure copies' lists their names. You can also delete a copy early \
                that would expire in a few hours or days.

                Examples:
                  magpie admin erasure delete-copy damaged-repair-1
                  magpie admin erasure delete-copy /var/lib/magpie/backups --node 2 --yes
                """)
        @Argument(help: "The copy's name, from the list.") var name: String
        @Option(help: "The node that has it. (default: the one that answers)") var node: UInt16?
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let server = try await findNode()
            let copies = try await server.ask(ClusterCalls.server()).copies ?? []
            guard let copy = copies.first(where: { $0.name == name }) else {
                throw CommandFailure(
                    "the node has no side copy \(name.escaped): 'magpie admin erasure copies' "
                        + "lists them")
            }
            if let node, let holder = copy.holder, holder != node {
                throw CommandFailure("node \(holder) has answered for node \(node): give its --url")
            }
            guard copy.deletable else { throw CommandFailure(copy.text.escaped) }
            return Destruction(
                losses: [copy.content + ".", "This deletes all of that for good."],
                question: "Delete it?", keepsOutputClean: target.json,
                perform: {
                    try await server.ask(
                        ClusterCalls.deleteCopy(name, copy.holder), seconds: 86_400)
                    let json = try OperatorJSON.text(of: OperatorJSON.Done())
                    print(target.json ? json : "deleted \(name.escaped)")
                })
        }

        private func findNode() async throws -> OperatorAccess {
            let server = try await target.access.find()
            guard let node else { return server }
            let nodes = try await server.ask(ClusterCalls.nodes()).nodes
            guard let found = nodes.first(where: { $0.node == node }) else {
                throw CommandFailure("there is no node \(node): 'magpie admin nodes' lists them")
            }
            return nodes.count == 1 ? server : try server.at(found.url)
        }
    }
}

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
    let nodes = try await server.ask(ClusterCalls.nodes()).nodes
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
