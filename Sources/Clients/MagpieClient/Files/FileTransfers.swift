internal import Bytes
package import ChatModel
internal import NIOPosix
internal import Platform
internal import WireProtocol

/// Uploads and downloads, which hold only a piece of a file in memory and outlive a node.
///
/// An upload that breaks off begins again at another node: the pieces of a resumable upload would
/// be lost with their node too. A copy that is left over is shown nowhere, and the server deletes
/// it. A download asks for one range after another, so it goes on where it was.
package struct FileTransfers: Sendable {
    private static let rangeBytes: UInt64 = 4 << 20
    /// The server answers an upload after it has copied it to other nodes, at least this fast.
    private static let copiedBytesPerSecond: UInt64 = 10 << 20

    private let http: any HTTPCaller
    private let token: CurrentToken
    private let random: any RandomSource
    private let files = LinuxFileSystem()

    init(_ http: any HTTPCaller, token: CurrentToken, random: any RandomSource) {
        self.http = http
        self.token = token
        self.random = random
    }

    // MARK: Uploads

    /// Lets `upload` read the file at `path`.
    package func reading(
        _ path: String, type: String, upload: (HTTPCall.Upload) async throws -> ChatFile
    ) async throws -> ChatFile {
        let file = try await onDisk { try files.open(path, .read) }
        defer { file.close() }
        let size = try await onDisk { try file.size() }
        let body = HTTPCall.Upload(type: type, size: size) { range in
            let bytes = try Self.explained { try file.read(range.count, at: range.lowerBound) }
            guard bytes.count == range.count else {
                throw ServiceError.invalid("path", "\(path) shrank during its upload")
            }
            return bytes
        }
        return try await upload(body)
    }

    /// Uploads the bytes as they are.
    package func upload(_ body: HTTPCall.Upload, name: String) async throws -> ChatFile {
        guard body.type.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
            throw ServiceError.invalid("type", "is no media type, such as image/png")
        }
        let upload = MediaCalls.uploadFile()
        var call = HTTPCall(upload, token: token.value, .binary)
        call.upload = body
        call.isRepeatable = true
        call.timeout += .seconds(body.size / Self.copiedBytesPerSecond)
        let file = try upload.decode(await http.call(call).successfulBody(), .binary)
        return ChatFile(
            reference: MediaReference(blob: file.blob, name: name, type: file.type, size: file.size)
        )
    }

    // MARK: Downloads

    /// Writes what `download` hands over. The file appears at `path` only when that has returned.
    func save(
        to path: String, download: (([UInt8], UInt64) async throws -> Void) async throws -> Void
    ) async throws {
        let partial = "\(FilePath.parent(of: path))/.\(Hex.encode(word: random.word())).part"
        let target = try await onDisk { try files.open(partial, .create) }
        defer { target.close() }
        do {
            try await download { bytes, offset in
                try await onDisk { try target.write(bytes, at: offset) }
            }
            try await onDisk {
                try target.sync()
                try files.renameDurably(partial, to: path)
            }
        } catch {
            // The thread pool runs nothing for a cancelled task, so this takes a new one.
            _ = await Task { try await onDisk { try files.unlink(partial) } }.result
            throw error
        }
    }

    /// Hands the file to `take` piece by piece, in order, with the offset of each.
    package func download(
        _ file: ChatFile, of message: ChatMessage, take: ([UInt8], UInt64) async throws -> Void
    ) async throws {
        let blob = file.reference.blob
        var call = HTTPCall("GET", try await link(to: blob, of: message), contentType: "*/*")
        var offset: UInt64 = 0
        while offset < file.size {
            let range = offset..<offset + min(Self.rangeBytes, file.size - offset)
            call.range = range
            var reply = try await http.call(call)
            if reply.status == ErrorCode.permissionDenied.status {
                // A link lasts an hour or two, and a download may take longer.
                call.path = try await link(to: blob, of: message)
                reply = try await http.call(call)
            }
            var bytes = try reply.successfulBody()
            if reply.status == 200, bytes.count == file.size {
                // A proxy may ignore the range and send the whole file.
                bytes.removeFirst(Int(offset))
            } else if reply.status != 206 || bytes.count != range.count {
                throw ServiceError(.internal, "the server sent another part of the file")
            }
            try await take(bytes, offset)
            offset += UInt64(bytes.count)
        }
    }

    /// A small blob of unknown size in one call: one that `message` shows, or else one of the
    /// user's own uploads.
    package func contents(of blob: BlobID, in message: ChatMessage?) async throws -> [UInt8] {
        var call = HTTPCall("GET", "/v1/media/\(blob)", token: token.value, contentType: "*/*")
        if let message { (call.path, call.token) = (try await link(to: blob, of: message), nil) }
        return try await http.call(call).successfulBody()
    }

    /// Reads the message again for a signed link, which every node accepts.
    private func link(to blob: BlobID, of message: ChatMessage) async throws -> String {
        guard let room = ConversationID(message.conversation) else {
            throw ServiceError.invalid("conversation", "is not a UUID")
        }
        let call = HTTPCall(
            PageCalls.listEntries(room, (.around(message.seq), 3), true), token: token.value,
            .binary)
        let page = try await http.call(call).successfulBody()
        guard
            let link = try PageCalls.link(
                to: blob, at: message.seq, inPage: page, .binary)
        else {
            throw ServiceError(.notFound, field: "file", "the message does not show it any more")
        }
        return link
    }

    // MARK: The local disk

    private func onDisk<Value: Sendable>(
        _ work: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        try await NIOThreadPool.singleton.runIfActive { try Self.explained(work) }
    }

    /// A failure of the local disk must not look like one of the network, which would be retried.
    private static func explained<Value>(_ work: () throws -> Value) throws -> Value {
        do {
            return try work()
        } catch let error as DiskError {
            throw ServiceError.invalid("path", "\(error)")
        }
    }
}
