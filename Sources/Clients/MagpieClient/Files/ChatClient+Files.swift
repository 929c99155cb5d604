internal import ChatModel

extension ChatClient {
    /// Uploads the file at `path`, which must not change meanwhile. Send it within a day. `name` is
    /// what readers see, by default the last part of the path, and `type` is its media type.
    public func upload(
        path: String, name: String? = nil, type: String = "application/octet-stream"
    ) async throws(ChatError) -> ChatFile {
        let name = name ?? String(path.split(separator: "/").last ?? "")
        return try await call {
            try await transfers.reading(path, type: type) {
                try await transfers.upload($0, name: name)
            }
        }
    }

    /// Uploads bytes as a file. Send it within a day.
    public func upload(
        _ bytes: [UInt8], name: String, type: String = "application/octet-stream"
    ) async throws(ChatError) -> ChatFile {
        try await call { try await transfers.upload(.init(bytes, type: type), name: name) }
    }

    /// Saves a file of a message at `path`. What was there is replaced once the download is whole.
    public func download(
        _ file: ChatFile, of message: ChatMessage, to path: String
    ) async throws(ChatError) {
        try await call {
            try await transfers.save(to: path) { try await download(file, of: message, take: $0) }
        }
    }

    /// The bytes of a file of a message. Look at its `size` first: it may be gigabytes.
    public func download(
        _ file: ChatFile, of message: ChatMessage
    ) async throws(ChatError) -> [UInt8] {
        var all: [UInt8] = []
        try await call {
            try await download(file, of: message) { bytes, _ in all += bytes }
        }
        return all
    }

    private func download(
        _ file: ChatFile, of message: ChatMessage, take: ([UInt8], UInt64) async throws -> Void
    ) async throws {
        guard file.isEncrypted else {
            return try await transfers.download(file, of: message, take: take)
        }
        guard let encryption else { throw ServiceError.needsEncryption }
        try await encryption.download(file, of: message, take: take)
    }
}
