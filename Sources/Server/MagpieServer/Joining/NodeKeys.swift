import Bytes
import Platform
import Secrets

/// The folder with the secrets that belong to one node. They enter no rows, backups or dumps.
package struct NodeKeys: Sendable {
    /// Its name in the data directory.
    package static let folder: String = "keys"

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
