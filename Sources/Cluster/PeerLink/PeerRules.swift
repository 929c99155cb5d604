import Bytes
import Replication

/// Who may open a channel: pure decisions over two hellos. Sentences name nodes by number, so that
/// they read the same on both sides.
enum PeerRules {
    /// Why the node that listens refuses a hello; nil when it is welcome.
    ///
    /// - Parameters:
    ///   - isListed: whether the number is one of the configured peers.
    ///   - live: the incarnation at the other end of a live channel with this number.
    static func refusal(
        of hello: PeerHello, own: PeerHello, isListed: Bool, live: UInt64?
    ) -> PeerRefusal? {
        if let refusal = clusterRefusal(of: hello, own: own) { return refusal }
        let node = hello.node
        if node == own.node {
            return PeerRefusal(
                code: .ownNumber,
                text: "number \(node) is that of the node that was called: "
                    + "give each node its own number, and its own address")
        }
        if !isListed {
            return PeerRefusal(
                code: .unknownNode,
                text: "node \(own.node) has no peer with number \(node): "
                    + "add node \(node) to the cluster on node \(own.node)")
        }
        if let live, live != hello.incarnation {
            return PeerRefusal(
                code: .duplicate,
                text: "node \(node) is already connected with another data directory: "
                    + "stop one of the two processes that run as node \(node)")
        }
        return nil
    }

    /// Why the node that dialed wants no channel to the one that answered; nil when it does.
    static func refusal(
        ofAnswer answer: PeerHello, own: PeerHello, expected: NodeNumber
    ) -> PeerRefusal? {
        if let refusal = clusterRefusal(of: answer, own: own) { return refusal }
        if answer.node != expected {
            return PeerRefusal(
                code: .unknownNode,
                text: "the address of node \(expected) leads to node \(answer.node): "
                    + "correct the address on node \(own.node)")
        }
        return nil
    }

    /// The refusal of a node with a key of its own, whose number is not in the cluster's map.
    static func strangerRefusal(_ node: NodeNumber, own: PeerHello) -> PeerRefusal {
        PeerRefusal(
            code: .unknownNode,
            text: "node \(own.node) does not list node \(node): stop node \(node) if it was "
                + "removed. If it has joined lately, this passes once node \(own.node) reaches a "
                + "node that it knows")
    }

    /// The refusal of a node whose key is not the one that the cluster's map lists.
    static func keyRefusal(claimed node: NodeNumber) -> PeerRefusal {
        PeerRefusal(
            code: .certificate,
            text: "the machine that says it is node \(node) does not have that node's key: stop it "
                + "if it was replaced, or let it in with "
                + "'magpie admin invite-node --replace \(node)'")
    }

    private static func clusterRefusal(of hello: PeerHello, own: PeerHello) -> PeerRefusal? {
        if hello.level < own.levelMin { return versionRefusal }
        if hello.clusterName != own.clusterName {
            return PeerRefusal(
                code: .clusterName,
                text: "node \(hello.node) is of cluster \"\(forPeople(hello.clusterName, 32))\", "
                    + "node \(own.node) of \"\(forPeople(own.clusterName, 32))\": "
                    + "a cluster has one name on all its nodes")
        }
        if !hello.cluster.isEmpty, !own.cluster.isEmpty, hello.cluster != own.cluster {
            return PeerRefusal(
                code: .clusterID,
                text: "the data of node \(hello.node) is of cluster \(Hex.encode(hello.cluster)), "
                    + "that of node \(own.node) of cluster \(Hex.encode(own.cluster)): "
                    + "keep the data of the nodes that serve, and start the others with their own "
                    + "data directories or with empty ones")
        }
        return nil
    }

    /// The refusal of a node whose release is too far from this one. The other node may have other
    /// words for it, so this is also what people read here when such a one refuses this node.
    static let versionRefusal = PeerRefusal(
        code: .version,
        text: "these two nodes run releases that don't form a cluster together: "
            + "stop all nodes, then start the new release on every one")

    /// Why TLS did not come about. The library's own text has paths of the build, so only the name
    /// of its reason is shown.
    static func failureOfTLS(with place: String, hasOwnKey: Bool, _ error: any Error) -> String {
        guard !hasOwnKey else {
            return "\(place) and this node do not know each other's keys. If this lasts, another "
                + "server runs there, as after a restore, or one of the two was replaced: stop the "
                + "outdated one, move its data directory away, and let it join again"
        }
        let reason = "\(error)".split { !$0.isUppercase && $0 != "_" && !$0.isNumber }
            .last { $0.count > 8 && $0.contains("_") }
        return "TLS with \(place) failed" + (reason.map { " (\($0.prefix(64)))" } ?? "")
            + "; both nodes need certificates of the same cluster authority that are valid now"
    }

    /// The refusal of a second process with the data directory of one that is connected.
    static func cloneRefusal(_ node: NodeNumber) -> PeerRefusal {
        PeerRefusal(
            code: .duplicate,
            text: "two processes claim node \(node), with copies of one data directory: stop the "
                + "one that came later, and delete its copy")
    }

    /// The refusal of a greeting that is corrupt or wrong inside.
    static func malformedRefusal(_ error: DecodeError) -> PeerRefusal {
        PeerRefusal(
            code: .malformed,
            text: "the greeting is damaged (\(error)): "
                + "check the network between the nodes, and that both run the same release")
    }

    /// The refusal of a node whose certificate names another.
    static func certificateRefusal(claimed: NodeNumber, name: String) -> PeerRefusal {
        PeerRefusal(
            code: .certificate,
            text: "the certificate of the node that says it is node \(claimed) "
                + "does not carry the name \(name): give node \(claimed) its own certificate")
    }

    /// Text from a peer without what could disturb a terminal or a log, cut to `max` characters.
    static func forPeople(_ text: String, _ max: Int = 512) -> String {
        var clean = ""
        for scalar in text.unicodeScalars.prefix(max) {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .unassigned, .surrogate,
                .privateUse:
                clean.unicodeScalars.append("?")
            default: clean.unicodeScalars.append(scalar)
            }
        }
        return clean
    }
}
