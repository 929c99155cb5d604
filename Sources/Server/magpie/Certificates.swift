import ArgumentParser
import Foundation
import MagpieServer

/// `magpie certificates`: an authority and node certificates for mutual TLS between nodes.
struct Certificates: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificates",
        abstract: "Create certificates for a cluster's nodes.",
        discussion: """
            Writes ca.pem, ca.key and for each node node-N.pem and node-N.key. Give every node \
            ca.pem and its own two files, and name them under cluster.tls in its configuration. \
            Keep ca.key: it signs the certificates of nodes added later, and nothing else needs \
            it. Files that are replaced are kept with the suffix .bak.

            Examples:
              magpie certificates --cluster chat --out ./tls --nodes 3
              magpie certificates --cluster chat --out ./tls --node 4 --host db4.example.org
            """)

    @Option(help: "The cluster's name, as in the configuration files.")
    var cluster: String

    @Option(help: "Directory to write to.")
    var out: String

    @Option(help: "Create certificates for nodes 1 to this number.")
    var nodes: UInt16?

    @Option(help: "Create a certificate for this node only.")
    var node: UInt16?

    @Option(help: "A name or address of the node given by --node; may be repeated.")
    var host: [String] = []

    @OptionGroup var consent: Consent

    func validate() throws {
        guard (nodes == nil) != (node == nil) else {
            throw ValidationError("give either --nodes or --node")
        }
        if node == nil, !host.isEmpty { throw ValidationError("--host goes with --node") }
        if nodes == 0 || node == 0 { throw ValidationError("nodes are numbered from 1") }
    }

    func survey() async throws -> Destruction {
        let numbers = node.map { [$0] } ?? Array(1...(nodes ?? 1))
        let files = CertificateFiles(directory: out, cluster: cluster)
        let replaced = try files.replaced(by: numbers)
        let lines = replaced.map { "\($0) is replaced, and kept as \($0).bak." }
        return Destruction(
            losses: lines, question: "Make new certificates?",
            keepsOutputClean: true,
            perform: {
                for file in try files.make(nodes: numbers.map { ($0, host) }) { print(file) }
            })
    }
}

/// One line for the person at the terminal; exit code 1.
struct CommandFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
