package import ChatModel
import Secrets

/// How identifiers come about: a hash of what they name, so that everybody in the cluster finds
/// them without asking, or random.
///
/// Users and pairs are hashed under a secret, so that an identifier in a log or a URL tells nobody
/// whose it is. Clusters of the first releases hashed the names alone: there the old identifiers
/// stay good, and what exists under one is found first.
package struct Names: Sendable {
    private let secret: [UInt8]
    let hasPlainOnes: Bool

    /// The names of a cluster.
    ///
    /// - Parameters:
    ///   - secret: 32 bytes; nil in clusters of the first releases.
    ///   - key: what those clusters have instead.
    package init(secret: [UInt8]?, key: [UInt8]) {
        hasPlainOnes = secret == nil
        self.secret = secret ?? HMAC.sha256(key: key, Array("names".utf8))
    }

    /// Whom a name may mean, however it is written; a new user is the last.
    package func users(_ name: String) -> [UserID] {
        let name = Array(UserName.fold(name).utf8)
        return hashes("user", name).map(UserID.init(hash:))
    }

    /// The user that a new account of this name is.
    package func newUser(_ name: String) -> UserID {
        UserID(hash: hash("user", Array(UserName.fold(name).utf8)))
    }

    /// What the direct conversation of two users may be, whichever is named first; a new one is the
    /// last.
    package func pairs(_ one: UserID, _ other: UserID) -> [ConversationID] {
        hashes("pair", Self.both(one, other)).map(ConversationID.init(hash:))
    }

    /// The direct conversation of two users who have none yet.
    package func newPair(_ one: UserID, _ other: UserID) -> ConversationID {
        ConversationID(hash: hash("pair", Self.both(one, other)))
    }

    /// A person at the provider, by issuer and subject.
    package func subject(_ text: String) -> SubjectID {
        SubjectID(hash: hash("subject", Array(text.utf8)))
    }

    /// What a key of another program stands for here.
    package func imported<Kind>(_ kind: String, _ key: String) -> Identifier<Kind> {
        Identifier(hash: hash("imported \(kind)", Array(key.utf8)))
    }

    /// 32 bytes for another purpose that last as long as the identifiers.
    package func secret(for purpose: String) -> [UInt8] { hash("secret", Array(purpose.utf8)) }

    private static func both(_ one: UserID, _ other: UserID) -> [UInt8] {
        one < other ? one.bytes + other.bytes : other.bytes + one.bytes
    }

    /// The group that `creator` founds with `cid`, which nobody can guess.
    package static func group(_ creator: UserID, _ cid: ClientMessageID) -> ConversationID {
        ConversationID(hash: plainHash("group", creator.bytes + cid.bytes))
    }

    private func hashes(_ kind: String, _ bytes: [UInt8]) -> [[UInt8]] {
        (hasPlainOnes ? [Self.plainHash(kind, bytes)] : []) + [hash(kind, bytes)]
    }

    /// The kind's name and a zero byte keep the hashes of different kinds apart.
    private func hash(_ kind: String, _ bytes: [UInt8]) -> [UInt8] {
        HMAC.sha256(key: secret, Array(kind.utf8) + [0] + bytes)
    }

    private static func plainHash(_ kind: String, _ bytes: [UInt8]) -> [UInt8] {
        SHA256.hash(Array(kind.utf8) + [0] + bytes)
    }

    /// Why a text is no password, or nil when it is one.
    package static func objection(toPassword password: String) -> ServiceError? {
        (8...256).contains(password.utf8.count) ? nil : .invalid("password", "8 to 256 bytes")
    }
}
