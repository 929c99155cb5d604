package import Bytes

/// The right of one new machine to join the cluster. The record holds no secret: only its issuer
/// can check the code that goes with it, by a key that never leaves that node.
package struct NodeInvitation: Equatable, PortableRecord {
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

    package static var blank: Self { Self(id: 0, issuer: 0, expiresAtMs: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&id, as: .fixed)
        coder.show(["id": name.asWord])
        try coder.field("issuer", &issuer, as: .fixed)
        try coder.field("expiresAtMs", &expiresAtMs, shown: \.asTime)
        try coder.field("replaces", &replaces, as: .zeroForNil(.fixed))
        try coder.field("usedBy", &usedBy, as: .zeroForNil(.fixed))
    }
}
