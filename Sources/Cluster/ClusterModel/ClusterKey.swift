package import Bytes

/// What a cluster signs with. An operator's `new-key` replaces it, and so does the end of a node.
///
/// Layout: docs/formats/commands.md.
package struct ClusterKey: Equatable, PortableRecord {
    /// The key of the devices' tokens. It outlasts the end of a node, because it is of no use
    /// without a device's own secret.
    package struct Sessions: Equatable, PortableRecord {
        /// The number of the key with which everybody last had to sign in again.
        package var number: UInt64
        package var bytes: [UInt8]

        package static var blank: Self { Self(number: 0, bytes: []) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("generation", &number)
            try coder.field("sessionKey", &bytes, as: .raw(32), shown: \.asSecret)
        }
    }

    /// Counts the keys; the one with which the cluster began has 0.
    package var number: UInt64
    /// 32 random bytes.
    package var bytes: [UInt8]
    /// Nil for a key from before level 5, which still proves tokens that have no secret.
    package var sessions: Sessions?

    package init(number: UInt64, bytes: [UInt8]) {
        self.number = number
        self.bytes = bytes
    }

    /// Changes whenever everybody is signed out.
    package var generation: UInt64 { sessions?.number ?? number }

    /// What the tokens of this ``generation`` are signed with.
    package var sessionBytes: [UInt8] { sessions?.bytes ?? bytes }

    /// The next key. While no token `hasSecrets`, any new key signs everybody out.
    package func next(_ bytes: [UInt8], signsOut: Bool, hasSecrets: Bool) -> ClusterKey {
        var key = ClusterKey(number: number + 1, bytes: bytes)
        guard hasSecrets else { return key }
        let kept = signsOut ? key : self
        key.sessions = Sessions(number: kept.generation, bytes: kept.sessionBytes)
        return key
    }

    package static var blank: Self { Self(number: 0, bytes: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("number", &number)
        try coder.field("key", &bytes, as: .raw(32), shown: \.asSecret)
        try coder.field(&sessions, as: .last())
        coder.show(sessions?.fields ?? [:])
    }
}
