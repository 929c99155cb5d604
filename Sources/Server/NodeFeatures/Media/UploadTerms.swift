import Bytes
import ChatModel
import Session

/// What a resumable upload was created with. It is stored as the upload's part 0.
///
/// Layout: docs/formats/blob-volume.md.
struct UploadTerms: Sendable {
    private static let version: UInt8 = 1

    let request: UploadRequest
    let user: UserID
    let expiresAtMs: Milliseconds

    init(_ request: UploadRequest, user: UserID, expiresAtMs: Milliseconds) {
        self.request = request
        self.user = user
        self.expiresAtMs = expiresAtMs
    }

    var size: UInt64 { request.size ?? 0 }

    func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: 128)
        writer.write(Self.version)
        writer.write(id: user)
        writer.write(varint: expiresAtMs)
        writer.write(text: request.type)
        writer.write(varint: size)
        writer.write(prefixed: request.contentHash ?? [])
        writer.write(text: request.metadata)
        return writer.bytes
    }

    /// Throws ``DecodeError``.
    static func decode(_ bytes: [UInt8]) throws -> UploadTerms {
        try ByteReader.readAll(bytes) { reader in
            guard try reader.readByte() == version else {
                throw DecodeError.invalid(offset: 0, what: "version of an upload")
            }
            let (user, expiresAtMs) = (try reader.readID(UserID.self), try reader.readCounter())
            let (type, size) = (try reader.readText(), try reader.readCounter())
            let hash = try reader.readPrefixedBytes()
            let request = UploadRequest(
                type: type, size: size, contentHash: hash.isEmpty ? nil : hash,
                metadata: try reader.readText())
            return UploadTerms(request, user: user, expiresAtMs: expiresAtMs)
        }
    }
}
