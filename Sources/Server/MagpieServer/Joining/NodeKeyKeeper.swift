import ChatModel
import ClusterControl
import Logging
import NIOCore
import NodeCore
import Outbound
import PeerLink
import Platform
import Synchronization

/// Replaces a node's own keys after `magpie admin new-key`, in two steps that each outlast a crash:
///
///     the new key is stored beside the former ones ──▶ the map lists it, and the link uses it
final class NodeKeyKeeper: Sendable {
    private let keys: NodeKeys
    private let link: PeerLink
    private let configured: PeerIdentity?
    private let identities: Mutex<[PeerIdentity]> = Mutex([])

    /// - Parameter configured: what the link was made with; nil without TLS.
    init(in directory: String, link: PeerLink, configured: PeerIdentity?) throws {
        keys = NodeKeys(in: directory)
        (self.link, self.configured) = (link, configured)
        try load()
    }

    private func load() throws {
        guard let configured, !configured.isCertified else { return }
        let all = try keys.allNodeKeys().compactMap {
            try? PeerIdentity(pem: $0, authorities: configured.authorities)
        }
        identities.withLock { $0 = all }
        link.setKeys(all)
    }

    /// What the node proves itself with under a map; nil without TLS.
    func identity(of node: UInt16, under map: ClusterMap) -> PeerIdentity? {
        let listed = map.nodes.first { $0.number == node }?.fingerprint
        return identities.withLock { $0.first { $0.fingerprint == listed } ?? $0.first }
            ?? configured
    }

    /// Returns once the keys are those of a generation and the map says so, or it is cancelled.
    func renew(
        for generation: UInt64, _ admissions: Admissions, _ reports: NodeReports,
        on group: any EventLoopGroup, logger: Logger
    ) async {
        var hasComplained = false
        for attempt in 1... {
            do {
                try await Blocking.run { [self] in
                    if keys.generation != generation { try keys.replace(for: generation) }
                    try load()
                }
                let map = reports.clusterMap
                guard let newest = identities.withLock({ $0.first?.fingerprint }),
                    map.staying.contains(reports.clusterNode),
                    identity(of: reports.clusterNode, under: map)?.fingerprint != newest
                else { return }
                try await answer { admissions.list(fingerprint: newest, answer: $0) }
                return logger.notice("this node has a new key for its peers")
            } catch {
                // All nodes change the map at once, so some of them have to try again.
                if !hasComplained, !(error is ServiceError) {
                    logger.error("this node cannot replace its keys yet: \(error)")
                    hasComplained = true
                }
                let pause = TimeAmount.milliseconds(Int64(min(100 * attempt, 5_000)))
                guard (try? await group.pause(pause)) != nil else { return }
            }
        }
    }
}
