package import ChatModel
internal import WireProtocol

/// The calls about identities and key epochs. The server takes each of them twice without harm.
extension APIClient {
    /// The caller's identities with their key backups, newest first.
    package func ownIdentities(token: String) async throws -> [OwnIdentity] {
        let bytes = try await call("GET", "/v1/me/identities", token: token)
        return try HTTPAnswerDecoder.ownIdentities(bytes, encoding)
    }

    /// Gives the caller their next identity.
    package func post(_ identity: OwnIdentity, token: String) async throws {
        _ = try await call(
            "POST", "/v1/me/identities", token: token,
            body: HTTPBodyEncoder.identity(identity, encoding), isRepeatable: true)
    }

    /// The newest identities of those who have one.
    package func identities(of users: [UserID], token: String) async throws -> [UserIdentity] {
        let list = users.map(\.description).joined(separator: ",")
        let bytes = try await call("GET", "/v1/identities?users=\(list)", token: token)
        return try HTTPAnswerDecoder.identities(bytes, encoding)
    }

    /// The key epochs above a number.
    package func keyEpochs(
        of id: ConversationID, after number: UInt32, token: String
    ) async throws -> KeyEpochPage {
        let path = "/v1/conversations/\(id)/key-epochs?after=\(number)"
        return try HTTPAnswerDecoder.keyEpochs(try await call("GET", path, token: token), encoding)
    }

    /// Begins a key epoch.
    package func post(_ keyEpoch: KeyEpoch, in id: ConversationID, token: String) async throws {
        _ = try await call(
            "POST", "/v1/conversations/\(id)/key-epochs", token: token,
            body: HTTPBodyEncoder.keyEpoch(keyEpoch, encoding), isRepeatable: true)
    }

    /// Gives a member the keys of earlier key epochs.
    package func post(_ keys: SharedKeys, in id: ConversationID, token: String) async throws {
        _ = try await call(
            "POST", "/v1/conversations/\(id)/shared-keys", token: token,
            body: HTTPBodyEncoder.sharedKeys(keys, encoding), isRepeatable: true)
    }
}
