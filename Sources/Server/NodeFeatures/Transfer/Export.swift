import Archive
import Bytes
import ChatEngine
import ChatMedia
import ChatModel
import NodeCore
import Platform
import Session

/// A ZIP archive of JSON lines and files, made a page or a piece at a time from the present rows.
/// So it pins nothing, and holds nothing that was erased before its turn came.
///
/// Layout: docs/formats/export.md.
// Its steps follow each other, so one thread at a time has it.
final class Export: ExportStream, @unchecked Sendable {
    private enum Stage {
        case people(cursor: String?)
        case nextConversation
        case members(ConversationID, from: UserID?)
        case messages(ConversationID, after: EntrySequence)
        /// Their file begins with the first line, so that it is never empty.
        case reactions(ConversationID, from: ReactionCursor?, isBegun: Bool)
        /// A second pass: an archive has one entry open at a time.
        case files(ConversationID, after: EntrySequence?)
        case over
    }

    let name: String
    private let shards: Shards
    private let media: MediaKeeper
    private let reader: UserID?
    /// Whose drafts it has. An export of one conversation has none, because people pass it on.
    private let drafter: UserID?
    private let asker: Asker
    private let atMs: Milliseconds
    private var zip = ZipStream()
    private var stage: Stage
    private var conversations: ArraySlice<ConversationID>
    /// While all conversations are exported: the last one that was listed, if any.
    private var listed: ConversationID??
    private var folder = ""
    /// The last message in the lines of this conversation.
    private var lastSeq: EntrySequence = 0
    /// The first and the last of its messages that have files.
    private var fileSeqs: (first: EntrySequence, last: EntrySequence) = (.max, 0)
    private var files: ArraySlice<(path: String, record: BlobRecord, atMs: Milliseconds)> = []
    private var offset: UInt64 = 0
    private var missing = ""

    /// - Parameter conversations: nil for all.
    init(
        _ shards: Shards, _ media: MediaKeeper, _ title: String, _ reader: UserID?,
        _ conversations: [ConversationID]?, by asker: Asker, hasPeople: Bool = true
    ) {
        (self.shards, self.media, self.asker) = (shards, media, asker)
        (self.reader, self.conversations) = (reader, (conversations ?? [])[...])
        drafter = hasPeople ? reader : nil
        atMs = shards.wallMs
        name = "magpie-\(ShownName.fileName(title))-\(UTCTime(ms: atMs).date).zip"
        stage = hasPeople ? .people(cursor: nil) : .nextConversation
        if conversations == nil { listed = .some(nil) }
    }

    /// A download can't be repeated from the middle, so it waits where others are refused.
    func next(answer: @escaping Answer<[UInt8]?>) { next(tries: 20, answer) }

    private func next(tries: Int, _ answer: @escaping Answer<[UInt8]?>) {
        let patient: Answer<[UInt8]?> = { [self] result in
            guard case .failure(let error) = result, let waitMs = error.retryAfterMs, tries > 1
            else { return answer(result) }
            shards.later(after: .milliseconds(waitMs)) { [self] in next(tries: tries - 1, answer) }
        }
        guard let file = files.first else {
            return shards.read(.any, for: asker, patient) { [self] in try explainedStep($0) }
        }
        media.read(file.record, offset..<min(offset + (256 << 10), file.record.size)) {
            [self] result in
            patient(
                result == .failure(MediaKeeper.damaged) ? .success(skipFile()) : result.map(add))
        }
    }

    private func add(_ piece: [UInt8]) -> [UInt8]? {
        guard let file = files.first else { preconditionFailure("a piece is of the first file") }
        var bytes = offset == 0 ? zip.begin(name: file.path, atMs: file.atMs) : []
        bytes += zip.add(piece)
        offset += UInt64(piece.count)
        guard offset == file.record.size else { return bytes }
        (files, offset) = (files.dropFirst(), 0)
        return bytes + zip.end()
    }

    private func skipFile() -> [UInt8] {
        missing += "\(files.removeFirst().path)\n"
        return exchange(&offset, with: 0) > 0 ? zip.end() : []
    }

    /// Only operators learn why an export broke off, so the reason may name the damaged file.
    private func explainedStep(_ queries: Queries) throws -> [UInt8]? {
        do {
            return try step(queries)
        } catch  where !(error is ServiceError || error is RemoteError) {
            let what =
                switch stage {
                case .members(let id, _), .messages(let id, _), .reactions(let id, _, _),
                    .files(let id, _):
                    "conversation \(id)"
                case .people, .nextConversation, .over: "its data"
                }
            throw ServiceError(
                .internal,
                "the server cannot read \(what): \(error) (incident \(shards.report(error))); "
                    + "see docs/operate/repairs.md")
        }
    }

    /// A step may be run again, so it moves on only behind its last read of a conversation or file.
    private func step(_ queries: Queries) throws -> [UInt8]? {
        switch stage {
        case .people(let cursor):
            let page = try queries.exports.exportPeople(for: reader, cursor: cursor)
            if let reader, let picture = try queries.exports.exportPicture(of: reader) {
                files.append((picture.path, picture.record, atMs))
            }
            stage = page.cursor.map(Stage.people) ?? .nextConversation
            let start = cursor == nil ? zip.begin(name: "people.jsonl", atMs: atMs) : []
            return start + write(page.lines) + (page.cursor == nil ? zip.end() : [])
        case .nextConversation: return try beginConversation(queries)
        case .members(let id, let first):
            let page = try queries.exports.exportMembers(of: id, for: reader, from: first)
            stage = page.next.map { .members(id, from: $0) } ?? .messages(id, after: 0)
            return write(page.lines)
        case .messages(let id, let seq):
            let page = try queries.exports.exportMessages(of: id, for: reader, after: seq)
            let lines = try queries.exports.exportLines(page.messages)
            lastSeq = page.messages.last?.entry.seq ?? lastSeq
            for (entry, message, _) in page.messages where !message.content.media.isEmpty {
                fileSeqs = (min(fileSeqs.first, entry.seq), entry.seq)
            }
            stage =
                page.last.map { .messages(id, after: $0) }
                ?? .reactions(id, from: nil, isBegun: false)
            return write(lines.joined()) + (page.last == nil ? zip.end() : [])
        case .reactions(let id, let cursor, let wasBegun):
            let page = try queries.exports.exportReactions(
                in: id, for: reader, upTo: lastSeq, from: cursor)
            let isBegun = wasBegun || !page.lines.isEmpty
            stage =
                page.next.map { .reactions(id, from: $0, isBegun: isBegun) }
                ?? .files(id, after: fileSeqs.first - 1)
            guard isBegun else { return [] }
            let start = wasBegun ? [] : zip.begin(name: folder + "reactions.jsonl", atMs: atMs)
            return start + write(page.lines) + (page.next == nil ? zip.end() : [])
        case .files(let id, let seq?) where seq < fileSeqs.last:
            let page = try queries.exports.exportMessages(of: id, for: reader, after: seq)
            try queueFiles(of: page.messages.filter { $0.entry.seq <= fileSeqs.last }, queries)
            stage = .files(id, after: page.last)
            return []
        case .files:
            stage = .nextConversation
            return []
        case .over: return nil
        }
    }

    private func queueFiles(of messages: [ExportedMessage], _ queries: Queries) throws {
        let wanted = messages.flatMap { entry, message, _ in
            message.content.media.enumerated().map { place, file in
                (
                    blob: file.blob, path: file.exportPath(seq: entry.seq, place: place),
                    atMs: entry.atMs
                )
            }
        }
        try queries.prefetch(wanted) { try queries.blobs.blob($0.blob) }
        let records = try wanted.map { try queries.blobs.blob($0.blob) }
        for (file, record) in Swift.zip(wanted, records) {
            if let record {
                files.append((folder + file.path, record, file.atMs))
            } else {
                missing += "\(folder)\(file.path)\n"
            }
        }
    }

    private func beginConversation(_ queries: Queries) throws -> [UInt8] {
        if conversations.isEmpty, let last = listed {
            let slots = Slot(rawValue: 0)...Slot(rawValue: .max)
            let limit = queries.view.remote == nil ? 256 : Queries.remoteStepsMax
            conversations = try queries.list.conversations(in: slots, after: last, limit: limit)[
                ...]
            listed = conversations.last.map { .some($0) }
        }
        guard let id = conversations.first else {
            stage = .over
            if missing.isEmpty { return zip.finish() }
            return write(missing, as: "missing-files.txt") + zip.finish()
        }
        let head = try queries.exports.exportHead(of: id, for: reader)
        let draft = try drafter.flatMap { try queries.ownSettings(of: $0, in: id)?.draft } ?? ""
        conversations.removeFirst()
        guard let head else { return [] }
        let title = ShownName.fileName(head.name)
        (folder, lastSeq) = ("\(title.isEmpty ? "" : title + " ")\(id)/", 0)
        (stage, fileSeqs) = (.members(id, from: nil), (.max, 0))
        let before = draft.isEmpty ? [] : write(draft, as: folder + "draft.txt")
        return before + zip.begin(name: folder + "messages.jsonl", atMs: atMs) + write(head.line)
    }

    private func write(_ text: String, as path: String) -> [UInt8] {
        zip.begin(name: path, atMs: atMs) + write(text) + zip.end()
    }

    private func write(_ lines: String) -> [UInt8] { zip.add(Array(lines.utf8)) }
}
