import ArgumentParser
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin server`: the overview of the Server page.
    struct Server: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "server",
            abstract: "Show version, storage, last backup, side copies and warnings.",
            discussion: """
                Storage, backup, side copies and certificate are those of the node that answers.

                Example:
                  magpie admin server
                """)
        @OptionGroup var target: Target

        func run() async throws { try await target.show(ClusterCalls.server()) }
    }
}

extension ServerSummary: ShownAnswer {
    var lines: [String] {
        let quiet = (copies ?? []).map(\.text).filter { !warnings.contains($0) }
        return labelled([
            "version": version,
            "storage": "\(megabytes(usedBytes.value)) used, \(megabytes(freeBytes.value)) free",
            "last backup": lastBackupMs.map { shownTime($0.value) } ?? "none recorded",
            "nodes": "\(nodesReady) of \(nodes) ready",
        ]) + quiet.map { "side copy: \($0)" } + warnings.map { "warning: \($0)" }
    }
}
