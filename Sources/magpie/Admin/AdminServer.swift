import ArgumentParser

extension Admin {
    /// `magpie admin server`: the overview of the Server page.
    struct Server: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show version, storage, last backup and warnings.",
            discussion: """
                Storage, backup and certificate are those of the node that answers.

                Example:
                  magpie admin server
                """)
        @OptionGroup var target: Target

        func run() async throws {
            try await target.show(Overview.self, "/admin/server")
        }
    }
}

private struct Overview: ShownAnswer {
    let version: String
    let usedBytes: ShownSize
    let freeBytes: ShownSize
    let lastBackupMs: ShownTime?
    let nodes: Int
    let nodesReady: Int
    let warnings: [String]

    var lines: [String] {
        labelled([
            "version": version, "storage": "\(usedBytes) used, \(freeBytes) free",
            "last backup": lastBackupMs?.description ?? "none recorded",
            "nodes": "\(nodesReady) of \(nodes) ready",
        ]) + warnings.map { "warning: \($0)" }
    }
}
