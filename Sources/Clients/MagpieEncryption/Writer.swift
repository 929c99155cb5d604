internal import ChatModel
internal import EncryptionCore
internal import MagpieClient
internal import Platform

/// Turns a plain send or edit into what goes to the server at one try.
struct Writer: Sendable {
    private static let foreignFile: ServiceError = ServiceError.invalid(
        "files", "upload each file for this conversation, with upload(…, for:)")

    let memory: Memory
    let keeper: Keeper
    let reader: Reader
    let files: any FileEncrypting
    let random: any RandomSource

    /// An upload that went to the server plain is refused while it is still the program's mistake.
    func check(_ files: [ChatFile], for id: ConversationID) throws(ServiceError) {
        let isEncrypted = memory.hasSeenEncryption(in: id)
        guard files.allSatisfy({ $0.conversation == (isEncrypted ? id : nil) }) else {
            throw Self.foreignFile
        }
    }

    func prepare(_ request: MessageRequest, _ draft: inout Draft) async throws -> MessageRequest {
        guard let id = request.conversation else {
            throw ServiceError.invalid("conversation", "is missing")
        }
        guard try await keeper.pen(for: id) != nil else {
            guard !draft.files.contains(where: \.isEncrypted) else {
                throw Self.foreignFile
            }
            return request
        }
        var outer = MessageContent(text: "")
        let (cid, content) = try await content(of: request, in: id, &draft)
        if case .send = request.change {
            outer.thread = content.thread?.link
            outer.media = content.media.map(\.reference).map {
                MediaReference(blob: $0.blob, name: "", look: Look(thumbnail: $0.look.thumbnail))
            }
        }
        // The server cannot see whom a quote answers, so it would send no push for it.
        if let seq = content.replyTo?.seq, seq != content.thread?.link.root,
            let answered = try await reader.origin(at: seq, in: id)
        {
            outer.mentions = [answered.sender]
        }
        // Members may have changed during the uploads and calls above.
        guard let pen = try await keeper.pen(for: id) else { throw ChatError.encryptionUndone }
        let bytes = try pen.keyEpoch.encrypt(
            content.bytes, key: pen.key, from: pen.own, cid: cid, random: random)
        guard EncryptedMessage(bytes) != nil else {
            throw ServiceError(.tooLarge, "the message is too long to be encrypted")
        }
        outer.encrypted = bytes
        return MessageRequest(request.target, cid: request.cid, request.change.with(outer))
    }

    /// The content, and the cid under which it is signed.
    private func content(
        of request: MessageRequest, in id: ConversationID, _ draft: inout Draft
    ) async throws -> (ClientMessageID, Content) {
        let plain = request.change.content ?? MessageContent(text: "")
        var (cid, content) = (request.cid, Content(text: plain.text, writtenMs: draft.writtenMs))
        // The server cannot check these limits any more.
        guard plain.text.utf8.count <= Limits().textBytes else {
            throw ServiceError(.tooLarge, field: "text", "longer than \(Limits().textBytes) bytes")
        }
        if case .edit(let target, _) = request.change {
            let (origin, before) = try await reader.ownMessage(at: target, in: id)
            (cid, content.replyTo, content.media) = (origin.cid, before.replyTo, before.media)
            content.thread = before.thread
        }
        if let link = plain.thread {
            let thread = try await reader.thread(for: link, in: id)
            content.thread = thread
            // Clients without threads show the root as a quote.
            content.replyTo = thread.rootCid.map { .init(seq: thread.link.root, cid: $0) }
        }
        if let seq = plain.replyTo, seq != content.thread?.link.root {
            guard let answered = try await reader.origin(at: seq, in: id) else {
                throw ServiceError(.notFound, field: "replyTo", "there is no such message")
            }
            content.replyTo = Content.Original(seq: seq, cid: answered.cid)
        }
        for index in draft.files.indices {
            if !draft.files[index].isEncrypted {
                draft.files[index] = try await files.encrypt(upload: draft.files[index], for: id)
            }
            let file = draft.files[index]
            guard let key = file.key, file.conversation == id else {
                throw Self.foreignFile
            }
            content.media.append(Content.File(file.reference, key: key))
        }
        guard !content.text.isEmpty || !content.media.isEmpty else {
            throw ServiceError.invalid("text", "must not be empty without media")
        }
        return (cid, content)
    }
}
