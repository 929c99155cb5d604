internal import ChatModel
public import MagpieClient
internal import WireProtocol

/// A client that signs in with a store for `encryption` reads and writes encrypted conversations
/// through its ordinary calls.
///
/// ```swift
/// let ada = try await ChatClient.signIn(
///     urls: [url], username: "ada", password: password,
///     encryption: FileEncryptionStore(directory: "/var/lib/ada/keys"))
/// print("Write this down:", try await ada.setUpEncryption())
/// try await ada.encrypt(room, for: [grace])
/// try await ada.send("for your eyes only", to: room)
/// ```
extension ChatClient {
    /// Registers a user. The other arguments are those of a client without encryption.
    public static func register(
        urls: [String], username: String, password: String, displayName: String? = nil,
        invite: String? = nil, authority: String? = nil, outbox: (any OutboxStore)? = nil,
        encryption: any EncryptionStore
    ) async throws(ChatError) -> ChatClient {
        let registration = Registration(
            username: username, password: password, displayName: displayName, deviceName: "",
            invite: invite)
        return try await enter(urls, authority, outbox, encryption) {
            try await $0.send(SignInCalls.createAccount(registration))
        }
    }

    /// Signs in. The other arguments are those of a client without encryption.
    public static func signIn(
        urls: [String], username: String, password: String, code: String? = nil,
        authority: String? = nil,
        outbox: (any OutboxStore)? = nil, encryption: any EncryptionStore
    ) async throws(ChatError) -> ChatClient {
        try await enter(urls, authority, outbox, encryption) {
            try await $0.send(
                SignInCalls.createSession(
                    SignInRequest(
                        username: username, password: password, code: code, deviceName: "")))
        }
    }

    /// The store is read first, so that a wrong one creates neither an account nor a device.
    private static func enter(
        _ urls: [String], _ authority: String?, _ outbox: (any OutboxStore)?,
        _ store: any EncryptionStore, _ call: (APIClient) async throws -> SignedIn
    ) async throws(ChatError) -> ChatClient {
        let records: [String: [UInt8]]
        do {
            records = try await store.open()
        } catch {
            throw ChatError(
                ServiceError.invalid("encryption", "cannot be opened: \(error)"))
        }
        do {
            let all = try Memories.all(in: records)
            return try await enter(urls: urls, authority: authority, outbox: outbox, call) {
                parts in
                Encryption(
                    Memory(all[parts.user] ?? Memories(), of: parts.user, in: store), parts,
                    files: EncryptedTransfers(transfers: parts.transfers, random: parts.random),
                    random: parts.random)
            }
        } catch {
            await store.close()
            throw ChatError(error)
        }
    }

    /// Runs a call that needs a client with encryption.
    func encrypting<Value>(
        _ body: (Encryption<EncryptedTransfers>) async throws -> Value
    ) async throws(ChatError) -> Value {
        guard let encryption = encryption as? Encryption<EncryptedTransfers> else {
            throw ChatError(ServiceError.needsEncryption)
        }
        return try await call { try await body(encryption) }
    }
}
