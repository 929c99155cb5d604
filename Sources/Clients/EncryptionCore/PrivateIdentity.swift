package import ChatModel
package import Platform
import Secrets

/// A person's identity with its private halves.
package struct PrivateIdentity: Sendable {
    /// Whose it is.
    package let user: UserID
    /// What others know of it.
    package let identity: PublicIdentity
    let signing, agreement: P256.KeyPair

    /// A new identity.
    package init(user: UserID, random: any RandomSource) {
        self.init(user, signing: .init(random), agreement: .init(random))
    }

    private init(_ user: UserID, signing: P256.KeyPair, agreement: P256.KeyPair) {
        guard let identity = PublicIdentity(signing.point + agreement.point) else {
            preconditionFailure("libcrypto makes uncompressed points")
        }
        (self.user, self.identity) = (user, identity)
        (self.signing, self.agreement) = (signing, agreement)
    }

    /// The key backup, which `secret` opens. It also holds the `earlier` recovery secrets, newest
    /// first, as many as an account keeps backups for.
    package func backup(secret: [UInt8], earlier: [[UInt8]], random: any RandomSource) -> [UInt8] {
        let kept = Array(earlier.prefix(OwnIdentity.keptMax - 1).joined())
        return Box.seal(
            signing.scalar + agreement.scalar + kept, secret: secret,
            context: Self.context(user, identity.bytes), nonce: random.bytes(Box.nonceBytes))
    }

    /// Opens a key backup. Also returns the earlier recovery secrets in it, newest first.
    package static func open(
        _ stored: OwnIdentity, of user: UserID, secret: [UInt8]
    ) throws(FailedCheck) -> (keys: PrivateIdentity, earlier: [[UInt8]]) {
        guard stored.hasBackupLength else { throw .malformed }
        let plain = try Box.open(
            stored.backup[...], secret: secret, context: context(user, stored.identity))
        let size = P256.scalarBytes
        guard let signing = P256.KeyPair(scalar: Array(plain[..<size])),
            let agreement = P256.KeyPair(scalar: Array(plain[size..<2 * size])),
            signing.point + agreement.point == stored.identity
        else { throw .point }
        let earlier = stride(from: 2 * size, to: plain.count, by: RecoveryPhrase.secretBytes).map {
            Array(plain[$0..<$0 + RecoveryPhrase.secretBytes])
        }
        return (PrivateIdentity(user, signing: signing, agreement: agreement), earlier)
    }

    private static func context(_ user: UserID, _ identity: [UInt8]) -> [UInt8] {
        EncryptionLabel.backup.bytes + user.bytes + identity
    }
}

extension P256.KeyPair {
    /// A new pair. One draw in four billion is no private number, and is repeated.
    init(_ random: any RandomSource) {
        for _ in 0..<16 {
            if let pair = P256.KeyPair(scalar: random.bytes(P256.scalarBytes)) {
                self = pair
                return
            }
        }
        preconditionFailure("libcrypto lacks P-256")
    }
}

extension PublicIdentity {
    /// An identity that came from the server, with both points on the curve.
    package init(checking bytes: [UInt8]) throws(FailedCheck) {
        guard let identity = PublicIdentity(bytes), P256.isPoint(identity.signingPoint),
            P256.isPoint(identity.agreementPoint)
        else { throw .point }
        self = identity
    }
}
