import Bytes
import ChatModel
import NodeCore

/// Feeds the reader of a roster, and through it that of a map with keys and invitations.
enum FuzzRoster {
    static var seeds: [[UInt8]] {
        var node = ClusterMap.Node(number: 2, peerAddress: "b:9080", url: "http://b")
        (node.fingerprint, node.isJoining) = ([UInt8](repeating: 7, count: 32), true)
        var map = ClusterMap(
            epoch: 4, nodes: [ClusterMap.Node(number: 1, peerAddress: "a:9080", url: ""), node])
        map.invitations = [NodeInvitation(id: 9, issuer: 1, expiresAtMs: 1 << 40, replaces: 2)]
        var roster = Roster(name: "chat", node: 2, map: map)
        roster.authorities = [[1, 2, 3]]
        let bytes = roster.encoded()
        return [Array(bytes.prefix(bytes.count / 2 - 8))]
    }

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        var half = ByteWriter()
        half.write(raw: input)
        half.write(fixed: Checksum.xxh3(input))
        guard let roster = Roster(decoding: half.bytes + half.bytes) else { return .refused }
        precondition(Roster(decoding: roster.encoded()) == roster, "a roster is read as written")
        return .accepted
    }
}
