internal import ChatModel
internal import EncryptionCore
internal import MagpieClient
internal import Platform
internal import Synchronization

/// Encrypts files on their way to the server and decrypts them on their way back, a piece at a
/// time.
struct EncryptedTransfers: FileEncrypting {
    private static let opaqueType = "application/octet-stream"
    private static let forged = ServiceError(
        .conflict, field: "file", "is not the one that its sender has encrypted")

    let transfers: FileTransfers
    let random: any RandomSource

    /// Uploads a file and its thumbnail, encrypted if they are for a conversation `id`.
    func upload(
        _ body: HTTPCall.Upload, name: String, thumbnail: [UInt8]?, for id: ConversationID?
    ) async throws -> ChatFile {
        let small = thumbnail.map { HTTPCall.Upload($0, type: "image/jpeg") }
        guard let id else {
            var reference = try await transfers.upload(body, name: name).reference
            if let small {
                reference.look.thumbnail = try await transfers.upload(small, name: "").reference
                    .blob
            }
            return ChatFile(reference: reference)
        }
        let secret = random.bytes(EncryptedFile.keyBytes)
        let (blob, digest) = try await upload(body, under: secret)
        var reference = MediaReference(blob: blob, name: name, type: body.type, size: body.size)
        var key = FileKey(secret: secret, digest: digest)
        if let small {
            let (blob, digest) = try await upload(small, under: secret)
            (reference.look.thumbnail, key.thumbnailDigest) = (blob, digest)
        }
        return ChatFile(reference: reference, key: key, in: id)
    }

    private func upload(
        _ plain: HTTPCall.Upload, under secret: [UInt8]
    ) async throws -> (BlobID, digest: [UInt8]) {
        guard plain.size <= EncryptedFile.plainBytesMax else {
            throw ServiceError(.tooLarge, "the file is too large to be encrypted")
        }
        let encryptor = Mutex(FileEncryptor(key: secret, plainSize: plain.size, random: random))
        let size = EncryptedFile.size(ofPlain: plain.size)
        let body = HTTPCall.Upload(type: Self.opaqueType, size: size) { range in
            do {
                return try encryptor.withLock { try $0.read(range, from: plain.read) }
            } catch is FileEncryptor.FileChanged {
                throw ServiceError.invalid("path", "the file changed during its upload")
            }
        }
        let blob = try await transfers.upload(body, name: "").reference.blob
        guard let digest = encryptor.withLock({ $0.digest }) else {
            throw ServiceError(.internal, "the server answered before it had the whole file")
        }
        return (blob, digest)
    }

    func encrypt(upload file: ChatFile, for id: ConversationID) async throws -> ChatFile {
        let bytes = try await transfers.contents(of: file.reference.blob, in: nil)
        var thumbnail: [UInt8]?
        if let blob = file.reference.look.thumbnail {
            thumbnail = try await transfers.contents(of: blob, in: nil)
        }
        let body = HTTPCall.Upload(bytes, type: file.type.isEmpty ? Self.opaqueType : file.type)
        return try await upload(body, name: file.name, thumbnail: thumbnail, for: id)
    }

    func download(
        _ file: ChatFile, of message: ChatMessage, take: ([UInt8], UInt64) async throws -> Void
    ) async throws {
        guard let key = file.key else { throw Self.forged }
        var stored = file.reference
        stored.size = EncryptedFile.size(ofPlain: file.size)
        var decryptor = FileDecryptor(key: key.secret, digest: key.digest)
        var offset: UInt64 = 0
        do {
            try await transfers.download(ChatFile(reference: stored), of: message) { bytes, _ in
                let plain = try decryptor.take(bytes)
                try await take(plain, offset)
                offset += UInt64(plain.count)
            }
            try await take(try decryptor.finish(), offset)
        } catch is FailedCheck {
            throw Self.forged
        }
    }

    func thumbnail(of file: ChatFile, in message: ChatMessage) async throws -> [UInt8]? {
        guard let blob = file.reference.look.thumbnail else { return nil }
        let bytes = try await transfers.contents(of: blob, in: message)
        guard let key = file.key else { return bytes }
        var decryptor = FileDecryptor(key: key.secret, digest: key.thumbnailDigest ?? [])
        do {
            return try decryptor.take(bytes) + decryptor.finish()
        } catch {
            throw Self.forged
        }
    }
}
