import Bytes
package import ChatModel
package import Platform
package import Replication

/// The list of nodes that a node keeps in its data directory once nodes join by invitation.
///
/// The cluster's map lives in the rows, but a start cannot wait for those: the newest map may be
/// only in the log, and that is applied only after the nodes in it have been reached.
///
/// Layout: docs/formats/roster.md.
package struct Roster: Equatable, Sendable {
    /// Its name in the data directory.
    package static let file: String = "ROSTER"
    private static let magic: [UInt8] = Array("MAGPIERO".utf8) + [1]
    private static let bytesMax: Int = 1 << 20

    /// The cluster's name.
    package var name: String
    /// The node that keeps this list.
    package var node: NodeNumber
    /// The id of the cluster whose map this is. After a recovery the node's own is another.
    package var cluster: [UInt8] = []
    /// The invitation with which the node joined; 0 for none.
    package var invitation: UInt32 = 0
    /// The certificates, in DER, that vouch for nodes without a fingerprint.
    package var authorities: [[UInt8]] = []
    /// The newest map that the node has seen.
    package var map: ClusterMap

    package init(name: String, node: NodeNumber, map: ClusterMap) {
        self.name = name
        self.node = node
        self.map = map
    }

    /// Two equal copies, each with a checksum.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        writer.write(raw: Self.magic)
        writer.write(text: name)
        writer.write(fixed: node)
        writer.write(prefixed: cluster)
        writer.write(fixed: invitation)
        writer.write(varint: UInt64(authorities.count))
        for authority in authorities { writer.write(prefixed: authority) }
        map.write(to: &writer)
        writer.write(fixed: Checksum.xxh3(writer.bytes))
        return writer.bytes + writer.bytes
    }

    /// Reads the first copy that is sound; nil if none is.
    package init?(decoding bytes: [UInt8]) {
        let half = bytes.count / 2
        guard let found = Self.decode(bytes[..<half]) ?? Self.decode(bytes[half...]) else {
            return nil
        }
        self = found
    }

    private static func decode(_ copy: ArraySlice<UInt8>) -> Roster? {
        let body = Array(copy.dropLast(8))
        var sum = ByteWriter()
        sum.write(fixed: Checksum.xxh3(body))
        guard body.starts(with: magic), copy.suffix(8).elementsEqual(sum.bytes) else { return nil }
        return try? body.withUnsafeBytes { raw in
            var reader = ByteReader(raw)
            _ = try reader.readRaw(magic.count)
            var roster = Roster(
                name: try reader.readText(), node: try reader.readFixed(),
                map: ClusterMap(epoch: 1, nodes: []))
            roster.cluster = try reader.readPrefixedBytes()
            roster.invitation = try reader.readFixed()
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                roster.authorities.append(try reader.readPrefixedBytes())
            }
            roster.map = try ClusterMap(from: &reader)
            try reader.expectEnd()
            return roster
        }
    }

    /// The file exists, but neither copy in it can be read.
    package struct Damage: Error, CustomStringConvertible {
        let directory: String

        /// What happened, and what to do.
        package var description: String {
            "\(directory)/\(Roster.file) is damaged. If other nodes run, move the directory away "
                + "and join again with 'magpie admin invite-node --replace NUMBER'. If this is the "
                + "only node, delete the file"
        }
    }

    /// The roster of a data directory; nil if it has none.
    package static func read(in directory: String, _ files: any FileSystem) throws -> Roster? {
        guard let bytes = try files.contents(of: "\(directory)/\(file)", bytesMax: bytesMax)
        else { return nil }
        guard let roster = Roster(decoding: bytes) else { throw Damage(directory: directory) }
        return roster
    }

    /// Replaces the roster of a data directory, durably.
    package func write(in directory: String, _ files: any FileSystem) throws(DiskError) {
        try files.replace("\(directory)/\(Self.file)", with: encoded())
        try files.syncDirectory(directory)
    }
}
