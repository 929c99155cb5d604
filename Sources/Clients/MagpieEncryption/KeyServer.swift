internal import ChatModel
internal import MagpieClient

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
        try await api.ownIdentities(token: token.value)
    }

    func post(_ identity: OwnIdentity) async throws {
        try await api.post(identity, token: token.value)
    }

    func identities(of users: [UserID]) async throws -> [UserIdentity] {
        try await api.identities(of: users, token: token.value)
    }

    func keyEpochs(of id: ConversationID, after number: UInt32) async throws -> KeyEpochPage {
        try await api.keyEpochs(of: id, after: number, token: token.value)
    }

    func post(_ keyEpoch: KeyEpoch, in id: ConversationID) async throws {
        try await api.post(keyEpoch, in: id, token: token.value)
    }

    func post(_ keys: SharedKeys, in id: ConversationID) async throws {
        try await api.post(keys, in: id, token: token.value)
    }

    func conversation(_ id: ConversationID) async throws -> ConversationView {
        try await api.conversation(id, token: token.value)
    }

    func conversations(cursor: String?) async throws -> ListView<ConversationView> {
        try await api.conversations(cursor: cursor, token: token.value)
    }

    func entries(around seq: EntrySequence, in id: ConversationID) async throws -> [Entry] {
        try await api.page(id, .around(seq), limit: 3, token: token.value).entries
    }

    func add(_ user: UserID, to id: ConversationID) async throws {
        try await api.putMember(user, role: .member, in: id, token: token.value)
    }

    func remove(_ user: UserID, from id: ConversationID) async throws {
        try await api.removeMember(user, from: id, token: token.value)
    }

    func pause(_ time: Duration) async -> Bool { await loop.pause(time) }
}
