import Foundation
import MagpieServer

/// Where the nodes of a cluster on one machine keep what, and what they are told.
struct ClusterLayout: Sendable {
    let directory: String
    let nodes: Int
    let zones: Int?
    let port: Int
    let usesTLS: Bool
    let isRateLimited: Bool
    let memory: Int
    let shards: Int?
    let relayTokenFile: String?

    /// A node's configuration file, as `magpie serve --config` reads it.
    private struct File: Encodable {
        var data: String
        var listen: String
        var publicUrl: String
        var rateLimits: Bool
        var memory: Int
        var shards: Int?
        var relayTokenFile: String?
        var cluster: ClusterSettings
    }

    /// `cluster.json`.
    private struct Index: Codable {
        struct Node: Codable {
            var id: UInt16
            var pid: Int32
            var url: String
            var peer: String
            var data: String
            var config: String
        }

        var nodes: [Node]
    }

    var numbers: ClosedRange<Int> { 1...nodes }

    /// For clients, and for peers.
    func ports(_ number: Int) -> [Int] { [port + number - 1, port + 999 + number] }

    func url(_ number: Int) -> String { "http://127.0.0.1:\(port + number - 1)" }
    func config(_ number: Int) -> String { "\(root)/node-\(number).json" }
    func log(_ number: Int) -> String { "\(root)/node-\(number).log" }

    /// Absolute, so that the files can be used from anywhere.
    private var root: String { URL(fileURLWithPath: directory).standardizedFileURL.path }

    func directory(_ number: Int) -> String { "\(root)/node-\(number)" }
    private func peer(_ number: Int) -> String { "127.0.0.1:\(port + 999 + number)" }

    private func zone(_ number: Int) -> String? { zones.map { "zone-\((number - 1) % $0 + 1)" } }

    /// Writes every node's configuration, and certificates when they are wanted.
    func writeConfigurations() throws {
        // What the nodes keep is nobody else's, and they inherit this.
        umask(0o077)
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
        try takeRightsOfOthers()
        if usesTLS, !FileManager.default.fileExists(atPath: "\(root)/tls/node-\(nodes).pem") {
            let files = CertificateFiles(directory: "\(root)/tls", cluster: "local")
            _ = try files.make(nodes: numbers.map { (UInt16($0), ["127.0.0.1"]) })
        }
        let members = numbers.map {
            ClusterSettings.Node(number: UInt16($0), peer: peer($0), url: url($0), zone: zone($0))
        }
        for number in numbers {
            let tls = ClusterSettings.TLS(
                ca: "\(root)/tls/ca.pem", certificate: "\(root)/tls/node-\(number).pem",
                key: "\(root)/tls/node-\(number).key")
            let file = File(
                data: directory(number), listen: "127.0.0.1:\(port + number - 1)",
                publicUrl: url(number), rateLimits: isRateLimited, memory: memory,
                shards: shards, relayTokenFile: relayTokenFile,
                cluster: ClusterSettings(
                    name: "local", number: UInt16(number), nodes: members,
                    tls: usesTLS ? .tls(tls) : nil))
            try write(file, to: config(number))
        }
    }

    /// Closes to other users what earlier versions left open. A directory that holds other things
    /// too stays as it is; the nodes see to their own.
    private func takeRightsOfOthers() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: root)
        let own = names.filter { $0 == "cluster.json" || $0 == "tls" || $0.hasPrefix("node-") }
        for name in own + (own.count == names.count ? ["."] : []) {
            let path = "\(root)/\(name)"
            var status = stat()
            // Files of another user stay theirs.
            if stat(path, &status) == 0 { _ = chmod(path, status.st_mode & 0o700) }
        }
    }

    /// Writes which process is which node.
    func writeIndex(_ processes: [Int32]) throws {
        let index = Index(
            nodes: zip(numbers, processes).map { number, process in
                Index.Node(
                    id: UInt16(number), pid: process, url: url(number), peer: peer(number),
                    data: directory(number), config: config(number))
            })
        try write(index, to: root + "/cluster.json")
    }

    private func write(_ value: some Encodable, to path: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        var bytes = try encoder.encode(value)
        bytes.append(0x0A)
        try bytes.write(to: URL(fileURLWithPath: path), options: .atomic)
    }
}
