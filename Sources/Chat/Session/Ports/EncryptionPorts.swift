package import ChatModel

/// Keeps the public keys and key backups of end-to-end encryption.
package protocol IdentityPort: Sendable {
    /// Whether the operator lets people set up encryption and turn it on.
    var isOffered: Bool { get }
    /// Gives the asker their next identity; the answer is false for a repeat.
    func add(_ new: OwnIdentity, by identity: Identity, answer: @escaping Answer<Bool>)
    /// The asker's identities, newest first.
    func ownIdentities(of identity: Identity, answer: @escaping Answer<[OwnIdentity]>)
    /// The newest identity of each user who has one.
    func identities(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[UserIdentity]>)
}

/// Keeps the key epochs of encrypted conversations.
package protocol KeyEpochPort: Sendable {
    /// Begins a key epoch and answers its number, or nil if it is the newest already.
    func begin(
        _ keyEpoch: KeyEpoch, in conversation: ConversationID, by identity: Identity,
        answer: @escaping Answer<UInt32?>)
    /// The asker's key epochs above a number.
    func keyEpochs(
        of conversation: ConversationID, after: UInt32, for identity: Identity,
        answer: @escaping Answer<KeyEpochPage>)
    /// Stores keys that the asker has wrapped for a member.
    func share(
        _ shared: SharedKeys, in conversation: ConversationID, by identity: Identity,
        answer: @escaping Answer<Void>)
}
