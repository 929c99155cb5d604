import ChatModel
import ClusterControl
import Logging
import NIOCore
import NodeCore
import NodeDirectory
import Outbound
import Platform

/// Brings a changed address for clients into the cluster's map, from which all nodes tell clients.
///
/// An operator may also give the map a URL that the settings do not show, such as that of a proxy.
/// So only a *change* of the settings counts, and a file remembers what they said before.
struct AnnouncedURL: Sendable {
    private let path: String
    /// Nil if the settings do not say where clients reach the node.
    private let url: String?

    /// `peer` is the node's address for other nodes, whose host stands in for a wildcard.
    init(_ configuration: ServerConfiguration, peer: String) {
        path = "\(configuration.data)/\(DataDirectory.urlFile)"
        url =
            configuration.cluster.flatMap { own in own.nodes.first { $0.number == own.number } }?
            .url
            ?? (try? NodeAddress(peer: peer).url(of: configuration, remedy: ""))
    }

    /// Notes that the map is as the operator wants it under these settings.
    func remember() throws { try LinuxFileSystem().replace(path, with: Array((url ?? "").utf8)) }

    /// Without a note from an earlier start, nothing counts as changed.
    func rememberIfNew() {
        if SmallFile.text(path, ownedBy: nil) == nil { try? remember() }
    }

    /// Returns once the map has a changed URL, or it is cancelled.
    func announce(
        _ membership: Membership, _ reports: NodeReports, on group: any EventLoopGroup,
        logger: Logger
    ) async {
        let before = SmallFile.text(path, ownedBy: nil)
        if let url, let before, before != url {
            // The first map is each node's own file, so the others may differ from this one's.
            while reports.clusterMap.staying.contains(reports.clusterNode),
                listed(in: reports) != url || reports.clusterMap.epoch == 1
            {
                if (try? await answer { membership.announce(url: url, answer: $0) }) != nil {
                    break
                }
                guard (try? await group.pause(.seconds(1))) != nil else { return }
            }
            logger.notice("clients are sent to \(url) for this node")
        } else if let url, let listed = listed(in: reports), listed != url {
            logger.notice(
                """
                clients are sent to \(listed) for this node, and its settings say \(url). If that \
                is wrong, correct it with 'magpie admin replace-node --node-url'
                """)
        }
        if before != url ?? "" { try? await Blocking.run(remember) }
    }

    private func listed(in reports: NodeReports) -> String? {
        reports.clusterMap.nodes.first { $0.number == reports.clusterNode }?.url
    }
}
