internal import ChatModel
internal import MagpieClient

/// What a ``Writer`` and a reader need of files.
protocol FileEncrypting: Sendable {
    /// Uploads one of the user's plain uploads anew, for a conversation that turned out encrypted.
    func encrypt(upload file: ChatFile, for id: ConversationID) async throws -> ChatFile
    /// See ``ClientEncryption/download(_:of:take:)``.
    func download(
        _ file: ChatFile, of message: ChatMessage, take: ([UInt8], UInt64) async throws -> Void
    ) async throws
}
