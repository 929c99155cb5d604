import Bytes
import Secrets

/// The word in a `magpie join` command. It tells the new machine whom to trust, and proves to that
/// node that the machine was invited.
///
/// No server hands a code out. `magpie admin invite-node` derives it from a key in the node's data
/// directory, so the operator's token alone, which a removed node has too, lets nobody in.
///
/// Its 57 bytes are the version (1), the fingerprint (32), the invitation (4), the proof (16), and
/// the start of the SHA-256 of all these (4), which catches typing errors.
///
/// Overview: docs/formats/between-nodes.md.
package struct JoinCode: Equatable, Sendable {
    private static let version: UInt8 = 1
    private static let proofBytes: Int = 16

    /// That of the node that invites.
    let fingerprint: [UInt8]
    let invitation: UInt32
    let proof: [UInt8]

    /// The code of an invitation, with its issuer's fingerprint and invitation key.
    package init(invitation: UInt32, expiresAtMs: UInt64, fingerprint: [UInt8], key: [UInt8]) {
        (self.invitation, self.fingerprint) = (invitation, fingerprint)
        var terms = ByteWriter()
        terms.write(fixed: invitation)
        terms.write(fixed: expiresAtMs)
        proof = Array(HMAC.sha256(key: key, terms.bytes).prefix(Self.proofBytes))
    }

    /// Reads a code, also one that was broken over lines; nil if it was mistyped or cut.
    package init?(_ text: String) {
        guard let bytes = Base64URL.decode(text.filter { !$0.isWhitespace }), bytes.count == 57,
            bytes[0] == Self.version, Self.sealed(bytes.dropLast(4)) == bytes
        else { return nil }
        fingerprint = Array(bytes[1..<33])
        invitation = bytes[33..<37].reversed().reduce(0) { $0 << 8 | UInt32($1) }
        proof = Array(bytes[37..<53])
    }

    /// 76 letters, digits, dashes and underscores.
    package var text: String {
        var writer = ByteWriter()
        writer.write(Self.version)
        writer.write(raw: fingerprint)
        writer.write(fixed: invitation)
        writer.write(raw: proof)
        return Base64URL.encode(Self.sealed(writer.bytes))
    }

    private static func sealed(_ body: [UInt8]) -> [UInt8] { body + SHA256.hash(body).prefix(4) }
}
