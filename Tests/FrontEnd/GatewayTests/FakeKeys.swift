import ChatModel
import Session

/// The part of ``FakeNode`` for end-to-end encryption: it takes everything and keeps nothing.
struct FakeKeys: IdentityPort, KeyEpochPort {
    let isOffered = false

    func add(_ new: OwnIdentity, by identity: Identity, answer: @escaping Answer<Bool>) {
        answer(.success(true))
    }

    func ownIdentities(of identity: Identity, answer: @escaping Answer<[OwnIdentity]>) {
        answer(.success([]))
    }

    func identities(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[UserIdentity]>
    ) {
        answer(.success([]))
    }

    func begin(
        _ keyEpoch: KeyEpoch, in conversation: ConversationID, by identity: Identity,
        answer: @escaping Answer<UInt32?>
    ) {
        answer(.success(1))
    }

    func keyEpochs(
        of conversation: ConversationID, after: UInt32, for identity: Identity,
        answer: @escaping Answer<KeyEpochPage>
    ) {
        answer(.success(KeyEpochPage(keyEpochs: [], hasMore: false)))
    }

    func share(
        _ shared: SharedKeys, in conversation: ConversationID, by identity: Identity,
        answer: @escaping Answer<Void>
    ) {
        answer(.success(()))
    }
}
