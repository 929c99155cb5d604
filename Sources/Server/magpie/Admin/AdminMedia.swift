import ArgumentParser
import ChatMedia
import Foundation
import MagpieServer
import WireProtocol

struct AdminMedia: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "media",
        abstract: "Inspect and verify uploaded files.",
        discussion: """
            Examples:
              magpie admin media status
              magpie admin media verify
            """,
        subcommands: [Status.self, Verify.self], defaultSubcommand: Status.self)

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show what each node stores, lacks and has yet to free.",
            discussion: """
                Example:
                  magpie admin media status --url http://127.0.0.1:8081
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws { try await target.show(ClusterCalls.media()) }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Read all files on every node, and repair damaged ones.",
            discussion: """
                Nodes read at the rate set by mediaRate, and continue if you interrupt this \
                command. It exits with 0 if every node's files are intact, and with 1 otherwise.

                Example:
                  magpie admin media verify
                """)
        @OptionGroup var target: Admin.Target

        /// Seconds without any progress after which the command gives up.
        private static let patience = 45

        func run() async throws {
            let server = try await target.access.find()
            let media = ClusterCalls.media()
            var body = try await server.body(of: ClusterCalls.verifyMedia())
            let before = try media.output(of: body)
            var (now, stalled) = (before, 0)
            while !now.isSettled(since: before), stalled < Self.patience {
                try await ContinuousClock().sleep(for: .seconds(1))
                body = try await server.body(of: media)
                let next = try media.output(of: body)
                stalled = next.work == now.work ? stalled + 1 : 0
                now = next
                Self.show(progress: now.work)
            }
            print(target.json ? String(decoding: body, as: UTF8.self) : now.verdict)
            if !now.isSettled(since: before) || !now.isWhole { throw ExitCode.failure }
        }

        private static func show(progress work: [UInt64]) {
            guard work[0] + work[1] > 0 else { return }
            let line = "\(megabytes(work[0])) left to read, \(megabytes(work[1])) to mend\n"
            FileHandle.standardError.show(line)
        }
    }
}

extension MediaReport {
    /// What is still to come; nil when the node has everything.
    var lack: String? {
        guard isCompared else { return "compares its files with its records" }
        if missingFiles == 0 { return nil }
        if missingFiles == lostFiles {
            return "lacks \(counted(lostFiles, "file")) that no node can read; see its log"
        }
        let percent = bytes * 100 / max(1, bytes + missingBytes)
        return "fetches \(counted(missingFiles, "file")), \(megabytes(missingBytes)); "
            + "it has \(percent) %"
    }
}

extension MediaList: ShownAnswer {
    var lines: [String] {
        let whole = spread == true ? "has its share" : "has every file"
        let rows = nodes.map { node -> [String] in
            guard let stock = node.media else { return ["\(node.node)", "-", "-", "-", "away"] }
            let left = stock.unverifiedBytes
            let verifying = left > 0 ? "verifies, \(megabytes(left)) left" : nil
            return [
                "\(node.node)", "\(stock.files)", megabytes(stock.bytes),
                megabytes(stock.garbageBytes), stock.lack ?? verifying ?? whole,
            ]
        }
        return ([["node", "files", "stored", "to free", "state"]] + rows).map { cells in
            zip(cells, [6, 10, 12, 12]).map(column).joined() + cells[4]
        }
    }

    /// Bytes to read, bytes to fetch and bytes fetched, on all nodes together.
    fileprivate var work: [UInt64] {
        [\MediaReport.unverifiedBytes, \.missingBytes, \.copiedBytes].map { count in
            nodes.reduce(0) { $0 + ($1.media?[keyPath: count] ?? 0) }
        }
    }

    fileprivate var isWhole: Bool { nodes.allSatisfy { $0.media.map { $0.lack == nil } ?? false } }

    /// Whether every node that is there has ended a verification and mended what it can.
    fileprivate func isSettled(since before: MediaList) -> Bool {
        nodes.allSatisfy { node in
            guard let stock = node.media else { return true }
            let earlier = before.nodes.first { $0.node == node.node }?.media
            return stock.verifications > earlier?.verifications ?? 0 && stock.isFilled
        }
    }

    fileprivate var verdict: String {
        nodes.map { node in
            guard let stock = node.media else { return "node \(node.node): away, not verified" }
            let damaged = stock.damagedFiles
            let found =
                counted(stock.files, "file")
                + ", \(damaged == 0 ? "none" : "\(damaged)") damaged"
            let unread = stock.unverifiedBytes > 0 ? "has not read them all yet" : nil
            let rest = stock.lack ?? unread ?? (damaged > 0 ? "all mended" : nil)
            return "node \(node.node): \(found)" + (rest.map { "; \($0)" } ?? "")
        }.joined(separator: "\n")
    }
}
