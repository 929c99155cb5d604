package import Bytes

/// Where and how a device takes pushes, as its browser says (RFC 8030, RFC 8291).
package struct PushSubscription: Equatable, PortableRecord {
    /// Most bytes of ``endpoint``.
    package static let endpointBytesMax = 2_048
    /// Most bytes of ``page``, which every push repeats.
    package static let pageBytesMax = 512

    /// The URL at the push service. Its path is a secret.
    package var endpoint: String
    /// The browser's P-256 point, uncompressed: `p256dh`.
    package var publicKey: [UInt8]
    /// The 16 bytes of `auth`.
    package var secret: [UInt8]
    /// The URL that a notification opens, without a fragment.
    package var page: String
    /// When the push service ends it.
    package var expiresAtMs: Milliseconds?
    /// Whether a group's messages are pushed only if they mention the user.
    package var wantsOnlyMentions = false
    /// Whether reactions to the user's messages in direct conversations are left out.
    package var wantsNoReactions = false
    /// Which of the cluster's keys proved the device. The next key signs everybody out without
    /// touching their rows, and must end their pushes too.
    package var keyNumber: UInt64 = 0

    package init(
        endpoint: String, publicKey: [UInt8], secret: [UInt8], page: String,
        expiresAtMs: Milliseconds? = nil
    ) {
        self.endpoint = endpoint
        self.publicKey = publicKey
        self.secret = secret
        self.page = page
        self.expiresAtMs = expiresAtMs
    }

    package static var blank: Self { Self(endpoint: "", publicKey: [], secret: [], page: "") }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("endpoint", &endpoint, shown: \.asSecret)
        try coder.field("publicKey", &publicKey, shown: \.asSecret)
        try coder.field("secret", &secret, shown: \.asSecret)
        try coder.field("page", &page, shown: \.asText)
        try coder.field("expiresAtMs", &expiresAtMs, shown: \.?.asTime)
        try coder.field(&keyNumber)
        var flags: UInt64 = (wantsOnlyMentions ? 1 : 0) | (wantsNoReactions ? 2 : 0)
        try coder.field(&flags)
        try coder.require(flags < 4, "flags of a subscription")
        (wantsOnlyMentions, wantsNoReactions) = (flags & 1 != 0, flags & 2 != 0)
        coder.show([
            "wantsOnlyMentions": wantsOnlyMentions, "wantsNoReactions": wantsNoReactions,
            "keyNumber": keyNumber,
        ])
    }
}
