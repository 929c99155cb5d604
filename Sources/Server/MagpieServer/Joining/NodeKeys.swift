import Bytes
import Platform
import Secrets

/// The folder with the secrets that belong to one node. They enter no rows, backups or dumps.
package struct NodeKeys: Sendable {
    /// Its name in the data directory.
    package static let folder: String = "keys"

    private static let formerMax: Int = 8

    private let directory: String
    private let files: LinuxFileSystem = LinuxFileSystem()

    package init(in directory: String) { self.directory = directory }

    /// Where a secret lies.
    func path(of name: String) -> String { "\(directory)/\(Self.folder)/\(name)" }

    /// A new key for TLS between nodes with its certificate, in PEM.
    static func makeNodeKey() throws -> [UInt8] {
        let now = Int64(LinuxClock().wallMilliseconds() / 1_000)
        let pair = try ClusterCertificates.makeSelfSigned(now: now)
        return Array((pair.certificate + pair.key).utf8)
    }

    /// The node's key for TLS; nil if it has none.
    func nodeKey() throws -> [UInt8]? {
        try files.contents(of: path(of: "node.pem"), bytesMax: 1 << 16)
    }

    func store(nodeKey: [UInt8]) throws { try store(nodeKey, as: "node.pem") }

    /// The node's key, and behind it those that it has replaced, newest first.
    func allNodeKeys() throws -> [[UInt8]] {
        try (["node.pem"] + formerNames()).compactMap {
            try files.contents(of: path(of: $0), bytesMax: 1 << 16)
        }
    }

    private func formerNames() throws -> [String] {
        try files.listIfPresent("\(directory)/\(Self.folder)")
            .filter { $0.hasPrefix("former-") && $0.hasSuffix(".pem") }
            .sorted { ($0.count, $0) > ($1.count, $1) }
    }

    /// The ``ClusterKey/generation`` under which these secrets were made.
    var generation: UInt64 {
        SmallFile.text(path(of: "generation"), ownedBy: nil).flatMap { UInt64($0) } ?? 0
    }

    func store(generation: UInt64) throws {
        try store(Array("\(generation)".utf8), as: "generation")
    }

    /// Makes all secrets anew. The former keys stay, since peers that are away know only those.
    func replace(for generation: UInt64) throws {
        if let pem = try nodeKey() {
            let former = try formerNames()
            let number = former.first.flatMap { Int($0.filter(\.isNumber)) } ?? 0
            try store(pem, as: "former-\(number + 1).pem")
            try store(nodeKey: Self.makeNodeKey())
            for name in former.dropFirst(Self.formerMax - 1) { try files.unlink(path(of: name)) }
        }
        if invitationKey() != nil { try makeInvitationKey() }
        try store(generation: generation)
    }

    /// The key behind the codes of this node's invitations; nil if it has none.
    ///
    /// - Parameter user: who must own the file, so that root follows no link of theirs.
    package func invitationKey(ownedBy user: UInt32? = nil) -> [UInt8]? {
        SmallFile.text(path(of: "invitations"), ownedBy: user).flatMap(Hex.decode)
            .flatMap { $0.count == 32 ? $0 : nil }
    }

    func makeInvitationKey() throws {
        try store(Array(Hex.encode(SystemRandom().bytes(32)).utf8), as: "invitations")
    }

    func store(_ secret: [UInt8], as name: String) throws {
        try files.makeDirectory("\(directory)/\(Self.folder)")
        try files.replace(path(of: name), with: secret)
        try files.syncDirectory("\(directory)/\(Self.folder)")
        try files.syncDirectory(directory)
    }
}
