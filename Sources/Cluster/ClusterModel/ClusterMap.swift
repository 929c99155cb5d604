package import Bytes

/// The nodes of a cluster, as the meta shard keeps them. All nodes learn from it which of them vote
/// and which leads a shard. A request names the epoch of the map that it was routed by.
///
/// A node that is leaving holds and leads nothing by the rule. It remains a peer until the last
/// group has removed it, because the groups need its vote for that.
///
/// Layout: docs/formats/commands.md.
package struct ClusterMap: Equatable, Portable {
    /// One node.
    package struct Node: Equatable, Sendable {
        package var number: UInt16
        /// Where other nodes reach it, HOST:PORT.
        package var peerAddress: String
        /// Where clients reach it.
        package var url: String
        /// Its replicas are leaving their groups.
        package var isLeaving: Bool
        package var site: Site
        /// The SHA-256 of its public key; empty if the cluster's authority certifies the node.
        package var fingerprint: [UInt8] = []
        /// It has joined lately, and gets no vote until the cluster can afford to lose it again.
        package var isJoining: Bool = false

        /// Whether planners may give it a vote.
        package var isCandidate: Bool { !isLeaving && !isJoining && !site.isStandby }

        package init(
            number: UInt16, peerAddress: String, url: String, isLeaving: Bool = false,
            site: Site = Site()
        ) {
            self.number = number
            self.peerAddress = peerAddress
            self.url = url
            self.isLeaving = isLeaving
            self.site = site
        }
    }

    /// The most nodes of a cluster, those that leave included.
    package static let nodesMax = 16
    /// The most nodes of a stored map without a layout.
    private static let plainNodesMax = 15
    private static let layoutMark: UInt8 = 1
    private static let joinsMark: UInt8 = 2
    /// Grows by one with each change; a configured map that nobody has changed has 1.
    package var epoch: UInt64
    /// Ascending by number.
    package var nodes: [Node]
    /// Nil in a map from the nodes' files, and in one that an earlier release has stored. Sites are
    /// stored only together with a layout.
    package var layout: ShardLayout?
    /// In the order in which they were made.
    package var invitations: [NodeInvitation] = []

    /// True once nodes join by invitation.
    package var hasJoins: Bool {
        !invitations.isEmpty || nodes.contains { !$0.fingerprint.isEmpty || $0.isJoining }
    }

    /// True if all nodes vote and none has a label. Then all nodes derive the same layout.
    package var isUniform: Bool {
        staying.count <= ShardLayout.votersMax && nodes.allSatisfy { $0.site == Site() }
    }

    /// Where a node stands; a stranger has no labels.
    package func site(of node: UInt16) -> Site { nodes.first { $0.number == node }?.site ?? Site() }

    /// The numbers of those who stay, ascending.
    package var staying: [UInt16] { nodes.filter { !$0.isLeaving }.map(\.number) }

    package init(epoch: UInt64, nodes: [Node], layout: ShardLayout? = nil) {
        self.layout = layout
        self.epoch = epoch
        self.nodes = nodes.sorted { $0.number < $1.number }
    }

    /// Appends the map's bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: epoch)
        writer.write(varint: UInt64(nodes.count))
        for node in nodes {
            writer.write(varint: UInt64(node.number))
            writer.write(text: node.peerAddress)
            writer.write(text: node.url)
            writer.write(UInt8(node.isLeaving ? 1 : 0))
        }
        if hasJoins { writeJoins(to: &writer) }
        guard let layout else { return }
        writer.write(Self.layoutMark)
        for node in nodes { node.site.write(to: &writer) }
        layout.write(to: &writer)
    }

    /// Reads a map, which must be the last thing that the reader has; every byte is suspected.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        let epoch = try reader.readCounter()
        let count = try reader.readCount(max: Self.nodesMax)
        var nodes: [Node] = []
        for _ in 0..<count {
            let place = reader.offset
            guard let number = UInt16(exactly: try reader.readVarint()), number > 0,
                nodes.last.map({ $0.number < number }) ?? true
            else { throw .invalid(offset: place, what: "node of a cluster map") }
            let (peerAddress, url) = (try reader.readText(), try reader.readText())
            let flag = try reader.readByte()
            guard flag <= 1 else {
                throw .invalid(offset: reader.offset - 1, what: "flag of a cluster map")
            }
            nodes.append(
                Node(number: number, peerAddress: peerAddress, url: url, isLeaving: flag == 1))
        }
        self.init(epoch: epoch, nodes: nodes)
        if reader.remaining == 0, count <= Self.plainNodesMax { return }
        var mark = try reader.readByte()
        if mark == Self.joinsMark {
            try readJoins(from: &reader)
            if reader.remaining == 0 { return }
            mark = try reader.readByte()
        }
        guard mark == Self.layoutMark else {
            throw .invalid(offset: reader.offset - 1, what: "layout of a cluster map")
        }
        for place in nodes.indices { self.nodes[place].site = try Site(from: &reader) }
        layout = try ShardLayout(from: &reader, of: self)
    }

    private func writeJoins(to writer: inout ByteWriter) {
        writer.write(Self.joinsMark)
        for node in nodes {
            writer.write(prefixed: node.fingerprint)
            writer.write(flag: node.isJoining)
        }
        invitations.write(to: &writer)
    }

    private mutating func readJoins(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        for place in nodes.indices {
            nodes[place].fingerprint = try reader.readPrefixedBytes()
            nodes[place].isJoining = try reader.readFlag()
        }
        invitations = try reader.readList(max: NodeInvitation.countMax)
        guard hasJoins, nodes.allSatisfy({ [0, 32].contains($0.fingerprint.count) }) else {
            throw .invalid(offset: start, what: "fingerprints of a cluster map")
        }
    }
}
