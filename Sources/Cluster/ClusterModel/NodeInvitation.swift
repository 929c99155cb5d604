import Bytes

/// The right of one new machine to join the cluster. The record holds no secret: only its issuer
/// can check the code that goes with it, by a key that never leaves that node.
package struct NodeInvitation: Equatable, Sendable {
    /// The most that a map holds.
    package static let countMax: Int = 32

    /// What operators name it by.
    package var id: UInt32
    /// The node that made it, and takes the join.
    package var issuer: UInt16
    /// The end of its life, by the issuer's clock.
    package var expiresAtMs: UInt64
    /// The lost node whose place the machine takes; nil for a further node.
    package var replaces: UInt16?
    /// The node that has joined with it.
    package var usedBy: UInt16?

    package init(id: UInt32, issuer: UInt16, expiresAtMs: UInt64, replaces: UInt16? = nil) {
        self.id = id
        self.issuer = issuer
        self.expiresAtMs = expiresAtMs
        self.replaces = replaces
    }

    /// The id as people see it.
    package var name: String {
        Hex.encode((0..<4).reversed().map { UInt8(truncatingIfNeeded: id >> (8 * $0)) })
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            id: try reader.readFixed(), issuer: try reader.readFixed(),
            expiresAtMs: try reader.readVarint())
        let (replaced, user): (UInt16, UInt16) = (try reader.readFixed(), try reader.readFixed())
        (replaces, usedBy) = (replaced == 0 ? nil : replaced, user == 0 ? nil : user)
    }

    func write(to writer: inout ByteWriter) {
        writer.write(fixed: id)
        writer.write(fixed: issuer)
        writer.write(varint: expiresAtMs)
        writer.write(fixed: replaces ?? 0)
        writer.write(fixed: usedBy ?? 0)
    }
}
