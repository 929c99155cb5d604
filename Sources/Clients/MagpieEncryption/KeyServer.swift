internal import ChatModel
internal import MagpieClient
internal import WireProtocol

/// What encryption asks of the server. No answer is believed without a check.
protocol KeyServer: Sendable {
    func ownIdentities() async throws -> [OwnIdentity]
    func post(_ identity: OwnIdentity) async throws
    func identities(of users: [UserID]) async throws -> [UserIdentity]
    func keyEpochs(of id: ConversationID, after number: UInt32) async throws -> KeyEpochPage
    func post(_ keyEpoch: KeyEpoch, in id: ConversationID) async throws
    func post(_ keys: SharedKeys, in id: ConversationID) async throws
    func conversation(_ id: ConversationID) async throws -> ConversationView
    func conversations(cursor: String?) async throws -> ListView<ConversationView>
    func entries(around seq: EntrySequence, in id: ConversationID) async throws -> [Entry]
    func add(_ user: UserID, to id: ConversationID) async throws
    func remove(_ user: UserID, from id: ConversationID) async throws
    /// Waits before the server is asked again. Returns false if the task was cancelled.
    @discardableResult func pause(_ time: Duration) async -> Bool
}

extension ClientParts: KeyServer {
    func ownIdentities() async throws -> [OwnIdentity] {
        try await api.send(EncryptionCalls.listOwnIdentities(), token: token.value)
    }

    func post(_ identity: OwnIdentity) async throws {
        try await api.send(EncryptionCalls.addIdentity(identity), token: token.value)
    }

    func identities(of users: [UserID]) async throws -> [UserIdentity] {
        try await api.send(EncryptionCalls.listIdentities(users), token: token.value)
    }

    func keyEpochs(of id: ConversationID, after number: UInt32) async throws -> KeyEpochPage {
        try await api.send(EncryptionCalls.listKeyEpochs(id, UInt64(number)), token: token.value)
    }

    func post(_ keyEpoch: KeyEpoch, in id: ConversationID) async throws {
        try await api.send(EncryptionCalls.beginKeyEpoch(id, keyEpoch), token: token.value)
    }

    func post(_ keys: SharedKeys, in id: ConversationID) async throws {
        try await api.send(EncryptionCalls.shareKeys(id, keys), token: token.value)
    }

    func conversation(_ id: ConversationID) async throws -> ConversationView {
        try await api.send(ConversationCalls.getConversation(id), token: token.value)
    }

    func conversations(cursor: String?) async throws -> ListView<ConversationView> {
        try await api.send(
            ConversationCalls.listConversations(false, cursor, Limits().pageDefault),
            token: token.value)
    }

    func entries(around seq: EntrySequence, in id: ConversationID) async throws -> [Entry] {
        try await api.send(PageCalls.listEntries(id, (.around(seq), 3), true), token: token.value)
            .entries
    }

    func add(_ user: UserID, to id: ConversationID) async throws {
        try await api.send(ConversationCalls.setMember(id, user, .member), token: token.value)
    }

    func remove(_ user: UserID, from id: ConversationID) async throws {
        try await api.send(ConversationCalls.removeMember(id, user), token: token.value)
    }

    func pause(_ time: Duration) async -> Bool { await loop.pause(time) }
}
