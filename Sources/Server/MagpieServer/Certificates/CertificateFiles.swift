import Foundation
import Platform
import Secrets

/// Writes what mutual TLS between nodes needs: an authority for the cluster, and a certificate for
/// each node.
package struct CertificateFiles {
    private let directory: String
    private let cluster: String

    /// Files in `directory` for the cluster of that name.
    package init(directory: String, cluster: String) {
        self.directory = directory
        self.cluster = cluster
    }

    /// The files that new certificates for these nodes would replace. Throws if the directory lacks
    /// a half of its authority, or holds the certificates of another cluster.
    package func replaced(by nodes: [UInt16]) throws -> [String] {
        // The key is put in place first, so a run that was killed has left the new certificate.
        if exists("ca.key") != exists("ca.pem"), !exists("ca.pem.new") {
            throw ConfigurationError(
                "\(path(exists("ca.key") ? "ca.pem" : "ca.key")) is missing: put it back, or "
                    + "choose another --out for a new authority")
        }
        let names = nodes.flatMap { ["node-\($0).pem", "node-\($0).key"] }.filter(exists)
        for number in nodes {
            let (name, pem) = ("node-\(number).\(cluster).magpie", path("node-\(number).pem"))
            let known = try? WatchedCertificate.names(
                certificateFile: pem, keyFile: path("node-\(number).key"))
            guard known?.contains(where: { $0.lowercased() == name.lowercased() }) == false
            else { continue }
            throw ConfigurationError(
                "\(pem) is not of cluster \(cluster): check --cluster, or choose another --out")
        }
        return names.map(path)
    }

    /// Makes certificates for nodes with the names and addresses at which others reach them. The
    /// authority is made when `directory` has none; its key is needed for nothing else and should
    /// be kept away from the nodes. Returns the files written.
    package func make(nodes: [(number: UInt16, hosts: [String])]) throws -> [String] {
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        let now = Int64(LinuxClock().wallMilliseconds() / 1_000)
        var written: [String] = []
        let authority: CertificatePair
        if exists("ca.pem") {
            authority = CertificatePair(
                certificate: try String(contentsOfFile: path("ca.pem"), encoding: .utf8),
                key: try String(contentsOfFile: path("ca.key"), encoding: .utf8))
        } else {
            authority = try ClusterCertificates.makeAuthority(cluster: cluster, now: now)
            try write(authority, as: "ca")
            written += ["ca.pem", "ca.key"]
        }
        for node in nodes {
            let isAddress: (String) -> Bool = { host in
                host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
            }
            let pair = try ClusterCertificates.makeNode(
                node.number, cluster: cluster, dnsNames: node.hosts.filter { !isAddress($0) },
                addresses: node.hosts.filter(isAddress), authority: authority, now: now)
            let name = "node-\(node.number)"
            try write(pair, as: name)
            written += [name + ".pem", name + ".key"]
        }
        return written.map(path)
    }

    private func path(_ name: String) -> String { directory + "/" + name }

    private func exists(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: path(name))
    }

    /// Both new files are whole before an old one gives way.
    private func write(_ pair: CertificatePair, as name: String) throws {
        let files = LinuxFileSystem()
        let (key, certificate) = (name + ".key", name + ".pem")
        try write(pair.key, key + ".new", isSecret: true)
        try write(pair.certificate, certificate + ".new", isSecret: false)
        for file in [key, certificate] where exists(file) {
            try files.rename(path(file), to: path(file + ".bak"))
        }
        for file in [key, certificate] {
            try files.renameDurably(path(file + ".new"), to: path(file))
        }
    }

    private func write(_ text: String, _ name: String, isSecret: Bool) throws {
        let made = FileManager.default.createFile(
            atPath: path(name), contents: Data(text.utf8),
            attributes: [.posixPermissions: isSecret ? 0o600 : 0o644])
        guard made else { throw ConfigurationError("\(path(name)) cannot be written") }
    }
}
