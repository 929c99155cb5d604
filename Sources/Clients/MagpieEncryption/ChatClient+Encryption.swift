internal import ChatModel
internal import EncryptionCore
public import MagpieClient

/// These calls throw `invalid_argument` unless the client signed in with a store for `encryption`.
extension ChatClient {
    // MARK: The user's keys

    /// Gives the account its first keys, and returns their recovery phrase: twelve words that each
    /// other device needs, and that nobody can reset. Throws `conflict` if the account has keys.
    public func setUpEncryption() async throws(ChatError) -> String {
        try await encrypting { try await $0.device.makeKeys(isFirst: true) }
    }

    /// Gives this device the account's keys. An earlier phrase opens the messages of its time, and
    /// then throws `locked`.
    public func unlock(_ phrase: String) async throws(ChatError) {
        try await encrypting { try await $0.unlock(phrase) }
    }

    /// The phrase of the account's keys. Throws `locked` if this device does not have them.
    public func recoveryPhrase() async throws(ChatError) -> String {
        try await encrypting {
            $0.device.doubt()
            return RecoveryPhrase.words(of: try await $0.device.unlocked().secret)
        }
    }

    /// Gives the account new keys, after a device or the phrase was lost, and returns their phrase.
    /// From then on, the server takes no message that the old keys open. Other devices need
    /// the phrase, and everybody who writes to the user is asked about the new keys.
    public func replaceKeys() async throws(ChatError) -> String {
        try await encrypting { try await $0.replaceKeys() }
    }

    // MARK: Conversations

    /// Whether messages to a conversation are encrypted.
    public func isEncrypted(_ conversation: String) async throws(ChatError) -> Bool {
        try await encrypting { try await $0.keeper.isEncrypted(id(conversation, "conversation")) }
    }

    /// Turns encryption on, for good. It throws `conflict` if the conversation has anybody but the
    /// user and `members`. With nil, the server's word on who is a member is believed.
    public func encrypt(
        _ conversation: String, for members: [String]? = nil
    ) async throws(ChatError) {
        try await encrypting {
            let expected = try members.map { Set(try $0.map { try id($0, "members") as UserID }) }
            try await $0.keeper.encrypt(id(conversation, "conversation"), for: expected)
        }
    }

    /// Allows plain text in a conversation whose encryption a restore of the server has undone.
    public func writeWithoutEncryption(in conversation: String) async throws(ChatError) {
        try await encrypting {
            try await $0.keeper.allowPlainText(in: id(conversation, "conversation"))
        }
    }

    /// Adds a member to a group. In an encrypted one, they read what is written from now on.
    public func addMember(_ user: String, to conversation: String) async throws(ChatError) {
        try await encrypting {
            try await $0.keeper.add(id(user, "user"), to: id(conversation, "conversation"))
        }
    }

    /// Removes a member from a group; users who name themselves leave. In an encrypted one, this
    /// device stops writing to them whatever the server answers.
    public func removeMember(_ user: String, from conversation: String) async throws(ChatError) {
        try await encrypting {
            try await $0.keeper.remove(id(user, "user"), from: id(conversation, "conversation"))
        }
    }

    // MARK: Trust

    /// Those whom members let in, as this device learns of it. The newest 4,096 are kept for one
    /// reader. Without encryption the stream is empty.
    public var admissions: AsyncStream<ChatAdmission> {
        (encryption as? Encryption<EncryptedTransfers>)?.surveyor.admissions.stream
            ?? AsyncStream { $0.finish() }
    }

    /// What a person must decide after a call has thrown `needs_approval`.
    public func questions(in conversation: String) async throws(ChatError) -> [ChatQuestion] {
        try await encrypting { try await $0.keeper.questions(in: id(conversation, "conversation")) }
    }

    /// Agrees to write to these people with these keys. A program that approves unseen gives up the
    /// protection against a lying server. Throws `conflict` if a question `hasReplacedKeys`.
    public func approve(_ questions: [ChatQuestion]) async throws(ChatError) {
        try await encrypting { try await $0.keeper.approve(questions) }
    }

    /// Approves a question, also about keys that were replaced, given the number that its person
    /// has just told by some other way than this server. Throws `conflict` if it differs.
    public func approve(_ question: ChatQuestion, safetyNumber: String) async throws(ChatError) {
        try await encrypting { try await $0.keeper.approve(question, safetyNumber: safetyNumber) }
    }

    /// Sixty digits in groups of five. If the other user sees the same, nobody is between the two.
    public func safetyNumber(with user: String) async throws(ChatError) -> String {
        try await encrypting { try await $0.contacts.safetyNumber(with: id(user, "user")).digits }
    }

    /// Marks a user as verified, given the number that they have told by some other way than this
    /// server. Throws `conflict` if it differs. The mark ends when their keys change.
    public func verify(_ user: String, safetyNumber: String) async throws(ChatError) {
        try await encrypting {
            try await $0.contacts.verify(id(user, "user"), safetyNumber: safetyNumber)
        }
    }

    /// Lets a verified member who has lost their keys read again what they could read before.
    /// Returns the number of keys that were shared.
    @discardableResult
    public func shareKeys(
        with user: String, in conversation: String
    ) async throws(ChatError) -> Int {
        try await encrypting {
            try await $0.contacts.shareKeys(
                with: id(user, "user"), in: id(conversation, "conversation"))
        }
    }

    // MARK: Files

    /// Uploads the file at `path` for one conversation, encrypted if that is. `thumbnail` is a JPEG
    /// below 1 MiB. The server cannot remove a location from an encrypted photo or video.
    public func upload(
        path: String, name: String? = nil, type: String = "application/octet-stream",
        thumbnail: [UInt8]? = nil, for conversation: String
    ) async throws(ChatError) -> ChatFile {
        let name = name ?? String(path.split(separator: "/").last ?? "")
        return try await encrypting { encryption in
            try await encryption.files.transfers.reading(path, type: type) {
                try await upload($0, name: name, thumbnail: thumbnail, for: conversation)
            }
        }
    }

    /// Uploads bytes as a file for one conversation, encrypted if that is.
    public func upload(
        _ bytes: [UInt8], name: String, type: String = "application/octet-stream",
        thumbnail: [UInt8]? = nil, for conversation: String
    ) async throws(ChatError) -> ChatFile {
        let body = HTTPCall.Upload(bytes, type: type)
        return try await upload(body, name: name, thumbnail: thumbnail, for: conversation)
    }

    private func upload(
        _ body: HTTPCall.Upload, name: String, thumbnail: [UInt8]?, for conversation: String
    ) async throws(ChatError) -> ChatFile {
        try await encrypting {
            let room: ConversationID = try id(conversation, "conversation")
            // What the client knows of a plain conversation may be a moment old.
            if !$0.memory.hasSeenEncryption(in: room) { $0.surveyor.forget(room) }
            let isEncrypted = try await $0.keeper.isEncrypted(room)
            return try await $0.files.upload(
                body, name: name, thumbnail: thumbnail, for: isEncrypted ? room : nil)
        }
    }

    /// The small picture of a file of a message; nil if it has none.
    public func thumbnail(
        of file: ChatFile, in message: ChatMessage
    ) async throws(ChatError) -> [UInt8]? {
        try await encrypting { try await $0.files.thumbnail(of: file, in: message) }
    }
}
