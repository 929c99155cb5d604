import ChatModel
import ClusterControl
import NodeCore

/// The answer to `magpie admin new-key`.
package struct KeyChange: Codable, Sendable {
    let done: Bool
    /// The nodes that have not confirmed the change, and so still have their own former keys.
    package let unreached: [UInt16]
    /// What a copy of a data directory reveals that Magpie cannot replace, with what to do.
    package let steps: [String]
}

/// Replaces all secrets that Magpie issues for access. The nodes replace their own when they see
/// the cluster's new key (``NodeKeyKeeper``, ``CertificateKeeper``), and this waits for them.
struct KeyChanger: Sendable {
    private static let waitMs: Int = 12_000

    let configuration: ServerConfiguration
    let secrets: ClusterSecrets
    let admissions: Admissions
    let reports: NodeReports

    func change() async throws -> KeyChange {
        if !reports.clusterMap.invitations.isEmpty {
            try await answer { admissions.revokeAll(answer: $0) }
        }
        let (before, nodes) = (reports.clusterMap, reports.nodes())
        try await answer { secrets.changeKey(answer: $0) }
        // A node that has fallen silent is known to be away only after some seconds.
        var awaited = nodes.filter { $0.isConnected && !$0.isLeaving }.map(\.number)
        var silent: [UInt16: Int] = [:]
        for _ in 0..<Self.waitMs / 50 {
            for node in reports.nodes() where !node.isConnected {
                silent[node.number, default: 0] += 50
            }
            awaited.removeAll { silent[$0, default: 0] > 3_000 }
            if Set(unchanged(since: before)).isDisjoint(with: awaited) { break }
            try await ContinuousClock().sleep(for: .milliseconds(50))
        }
        let certified = before.nodes.filter(\.fingerprint.isEmpty).map(\.number)
        let away = reports.nodes().filter { !$0.isConnected && certified.contains($0.number) }
        return KeyChange(
            done: true, unreached: (unchanged(since: before) + away.map(\.number)).sorted(),
            steps: steps(hasCertifiedPeers: before.nodes.count > 1 && !certified.isEmpty))
    }

    private func unchanged(since before: ClusterMap) -> [UInt16] {
        let former = before.nodes.map(\.fingerprint).filter { !$0.isEmpty }
        return reports.clusterMap.nodes.filter { former.contains($0.fingerprint) }.map(\.number)
    }

    private func steps(hasCertifiedPeers: Bool) -> [String] {
        let files: [(isUsed: Bool, what: String)] = [
            (hasCertifiedPeers, "the certificates between nodes, with a new authority"),
            (!configuration.provider.issuer.isEmpty, "the client secret at the sign-in provider"),
            (configuration.tlsKey != nil, "the key and certificate of tlsKey"),
            (configuration.relayTokenFile != nil, "the tokens of relays"),
            (configuration.backup.passphraseFile != nil, "the passphrase of new backups"),
            (configuration.backup.sharedKey != nil, "the credentials for S3"),
        ]
        let used = files.filter(\.isUsed).map(\.what)
        return [
            "Copy the file operator-token anew to where copies of it are used.",
            "Run 'magpie admin bot new-token' for each bot that has an events URL.",
            "Ask people to choose new passwords, and to set their second factors up again.",
        ]
            + (configuration.domains.isEmpty
                ? [] : ["Have the authority revoke the former HTTPS certificates."])
            + used.map { "Replace \($0)." }
    }
}
