import Bytes
import ChatImport
import ChatModel
import Foundation
import MagpieServer
import Platform
import WireProtocol

/// Sends an export to a server, a batch of messages at a time. It asks first which of them are new,
/// so a second run uploads nothing. Blocks.
final class Importer {
    /// Below the limit of a request's body.
    private static let batchBytesMax = 160_000

    private typealias Opened = (id: ConversationID, members: [UserID], at: ImportDestination)

    private let transcript: Transcript
    private var export: Export { transcript.export }
    private let total: Int
    private var accounts: ImportAccounts
    private let rights: ImportRights
    private var openness: ImportOpenness
    private let server: OperatorAccess
    private let limits = Limits()
    private var omissions: ImportOmissions
    private var source: Conversation?
    /// Its present members. One account may stand for a former member too.
    private var staying: Set<UserID> = []
    /// It is opened with its first batch, whose time its members join at.
    private var opened: Opened?
    /// Nil for a direct conversation.
    private var group: ImportGroup?
    /// What the operator should know about the members of the groups so far.
    private var remarks: [String] = []
    private var threads: ImportThreads
    private var waiting: [ChatImport.Message] = []
    /// The first and the last message that this run has added to it.
    private var added: (first: ClientMessageID, last: ClientMessageID)?
    private var (seen, messageCount, fileCount, knownCount) = (0, 0, 0, 0)
    private var progress = Progress()

    init(
        _ transcript: Transcript, _ survey: ImportSurvey, _ accounts: ImportAccounts,
        _ rights: ImportRights, _ openness: ImportOpenness, to server: OperatorAccess
    ) {
        (self.rights, self.openness) = (rights, openness)
        (self.transcript, self.accounts, self.server) = (transcript, accounts, server)
        (total, omissions) = (survey.messageCount, survey.omissions)
        threads = ImportThreads(of: transcript.export.program)
    }

    /// Makes the accounts, and sends the conversations.
    func run() throws {
        do {
            try accounts.create()
            try transcript.replay { item in
                switch item {
                case .conversation(let next):
                    try close()
                    (source, threads) = (next, ImportThreads(of: export.program))
                    staying = Set(
                        next.members.filter { !next.former.contains($0) }
                            .compactMap { accounts[$0]?.id })
                case .message(let message):
                    waiting += parts(of: message)
                    seen += 1
                    if waiting.count >= ImportChange.messagesMax { try flush() }
                case .person, .omitted: break
                }
            }
            try close()
        } catch {
            let reason = (error as? ServiceError)?.detail ?? "\(error)"
            throw CommandFailure("the import stopped: \(reason). Run it again to go on")
        }
    }

    func showResult(base: String) {
        print(
            "New here: \(counted(messageCount, "message")), \(counted(fileCount, "file")), "
                + "\(counted(accounts.newCount, "account"))."
        )
        if knownCount > 0 {
            print(
                "Here already: \(counted(knownCount, "message")). "
                    + "Files and edits that those lacked then are not added.")
        }
        for remark in accounts.remarks + remarks + openness.result { print(remark.escaped) }
        if !accounts.invitations.isEmpty {
            print(
                "\nSend each person their link. Whoever opens it within 30 days gets the account."
            )
        }
        for (person, username, code) in accounts.invitations {
            let name = person.name + (person.isGuest ? " [guest]" : "")
            print("  \(column("\(name) (\(username))", 36))\(base)/#invite=\(code)".escaped)
        }
        omissions.show()
    }

    private func open(_ source: Conversation, atMs: Milliseconds) throws -> Opened {
        let members = rights.ranked(in: source).compactMap { accounts[$0]?.id }
        guard let first = members.first else {
            throw CommandFailure("\(source.title) has no members")
        }
        let destination = try ImportDestination(
            of: source, from: export.program, first: waiting, accounts: accounts, server: server)
        if let direct = destination.direct { return (direct.id, members, destination) }
        guard destination.kind == .direct else {
            let made = try ImportGroup(
                source, at: destination, atMs: atMs, isOpen: openness.opens(source), accounts,
                rights, on: server)
            openness.note(source, as: made.id, isNew: destination.group == nil, on: server)
            group = made
            return (made.id, members, destination)
        }
        let pair = ImportedConversation(
            kind: .direct, title: "", description: "", owner: first,
            members: members.filter { $0 != first }, atMs: atMs)
        return (try server.open(pair, key: destination.key), members, destination)
    }

    /// Old messages are not unread.
    private func close() throws {
        try flush()
        if let opened, let added {
            for start in stride(from: 0, to: opened.members.count, by: limits.membersPerCall) {
                let members = opened.members.dropFirst(start).prefix(limits.membersPerCall)
                _ = try server.ask(
                    import: .markRead(
                        opened.id, Array(members), from: added.first, upTo: added.last))
            }
        }
        remarks += try group?.finish(hasNewMessages: added != nil) ?? []
        (opened, added, group) = (nil, nil, nil)
    }

    /// A message above Magpie's limits becomes several.
    private func parts(of message: ChatImport.Message) -> [ChatImport.Message] {
        let whole = message.text { key in
            accounts[key].flatMap { $0.username.isEmpty ? nil : $0.username }
        }
        var (text, files, parts) = (whole[...], message.files[...], [ChatImport.Message]())
        repeat {
            var part = message
            let start = text.prefix(bytes: limits.textBytes)
            (part.text, part.files) = (String(start), Array(files.prefix(limits.mediaPerMessage)))
            (text, files) = (text[start.endIndex...], files.dropFirst(part.files.count))
            part.isFarewell = message.isFarewell && text.isEmpty && files.isEmpty
            if !parts.isEmpty {
                part.key += "\0\(parts.count)"
                (part.reactions, part.isPinned) = ([], false)
                if !threads.hasThreads { part.replyTo = nil }
            }
            parts.append(part)
        } while !text.isEmpty || !files.isEmpty
        return parts
    }

    private func flush() throws {
        guard let source, let first = waiting.first else { return }
        let opened = try opened ?? open(source, atMs: first.atMs)
        self.opened = opened
        let (id, cid) = (opened.id, opened.at.cid)
        let lacking = try server.lacking(waiting.map { cid($0.key) }, in: id)
        knownCount += waiting.count - lacking.count
        if !lacking.isEmpty, added == nil, try server.isEncrypted(id) {
            for message in waiting where lacking.contains(cid(message.key)) {
                omissions.add(
                    "message for a conversation that is encrypted here",
                    at: Self.place(of: message, in: source), text: message.text)
            }
            waiting = []
            return
        }
        let targets = Array(Set(waiting.compactMap(\.replyTo)))
        let absent = targets.isEmpty ? [] : try server.lacking(targets.map(cid), in: id)
        threads.begin(lacking: targets.filter { absent.contains(cid($0)) })
        var (batch, writer) = ([ImportedMessage](), ByteWriter())
        for message in waiting {
            if lacking.contains(cid(message.key)) {
                if isPrivate(message, in: source, from: opened.at.direct?.pair ?? []) { continue }
                // A message that cannot come is lacking in every run, and must change no members.
                guard let converted = try convert(message, in: source, cid: cid) else { continue }
                if let group, group.advance(to: message.place) {
                    try send(&batch, to: id)
                    writer.removeAll()
                    try group.settle(atMs: message.atMs)
                }
                converted.write(to: &writer)
                batch.append(converted)
            }
            threads.noteArrival(of: message)
            let isFull =
                writer.count > Self.batchBytesMax || batch.count == ImportChange.messagesMax
            if isFull || message.isFarewell {
                try send(&batch, to: id)
                writer.removeAll()
            }
            progress.show { "\(seen) of \(total) messages, \($0) of files; now \(source.title)" }
        }
        try send(&batch, to: id)
        waiting = []
    }

    /// Nobody leaves a direct conversation, so it takes only what both of its people may read.
    private func isPrivate(
        _ message: ChatImport.Message, in source: Conversation, from pair: [String]
    ) -> Bool {
        let stays = pair.compactMap { source.stays[$0] }
        if stays.allSatisfy({ $0.contains { $0.contains(message.place) } }) { return false }
        omissions.add(
            "message that only one person of a direct conversation may read",
            at: Self.place(of: message, in: source), text: message.text)
        return true
    }

    private func send(_ batch: inout [ImportedMessage], to id: ConversationID) throws {
        guard let first = batch.first, let last = batch.last else { return }
        _ = try server.ask(import: .messages(id, batch))
        messageCount += batch.count
        added = (added?.first ?? first.author.cid, last.author.cid)
        batch = []
    }

    private static func place(of message: ChatImport.Message, in source: Conversation) -> String {
        "\(source.title), \(UTCTime(ms: message.atMs))"
    }

    /// Uploads its files. Nil when nothing is left of it.
    private func convert(
        _ message: ChatImport.Message, in source: Conversation, cid: (String) -> ClientMessageID
    ) throws -> ImportedMessage? {
        let place = Self.place(of: message, in: source)
        guard let (author, username, _) = accounts[message.author], !username.isEmpty else {
            omissions.add(
                "message of an account that was deleted here", at: place, text: message.text)
            return nil
        }
        var content = MessageContent(
            text: message.text,
            mentions: message.mentions.prefix(limits.mentionsPerMessage).compactMap {
                accounts[$0]?.id
            },
            media: try message.files.compactMap { try upload($0, by: author, at: place) })
        if content.text.isEmpty, content.media.isEmpty {
            // Its pin and reactions need it, and without a farewell its author would stay.
            let isNeeded = message.isFarewell || message.isPinned || !message.reactions.isEmpty
            guard isNeeded, let file = message.files.first else { return nil }
            content.text = String(file.name.suffix(255))
        }
        var result = ImportedMessage(
            author: Author(user: author, cid: cid(message.key)), atMs: message.atMs,
            content: content)
        (result.editedAtMs, result.isPinned) = (message.editedAtMs, message.isPinned)
        result.replyTo = threads.target(of: message).map(cid)
        if threads.hasThreads, result.replyTo != nil {
            (result.isInThread, result.isAlsoInConversation) = (true, message.isBroadcast)
        }
        if message.replyTo != nil, result.replyTo == nil {
            omissions.add(
                "link from a reply to a message that is not here", at: place, text: message.text)
        }
        result.isFarewell = message.isFarewell && !staying.contains(author)
        let reactions = message.reactions.flatMap { reaction in
            reaction.by.compactMap { accounts[$0] }.map {
                ImportedMessage.Reaction(emoji: reaction.emoji, user: $0.id)
            }
        }
        result.reactions = Array(reactions.prefix(1_000))
        if reactions.count > 1_000 {
            omissions.add("reactions above 1,000 of a message", at: place, text: message.text)
        }
        return result
    }

    private func upload(_ file: Attachment, by user: UserID, at place: String) throws
        -> MediaReference?
    {
        do {
            let blob = try patiently {
                let reader = try export.open(file)
                return try server.upload(
                    TransferCalls.importFile(user), type: file.type, size: file.size,
                    next: reader.next)
            }
            (fileCount, progress.bytes) = (fileCount + 1, progress.bytes + file.size)
            return MediaReference(
                blob: blob, name: String(file.name.suffix(255)),
                look: Look(width: file.width, height: file.height))
        } catch let error as ServiceError where [.tooLarge, .quotaExceeded].contains(error.code) {
            let setting = error.code == .tooLarge ? "fileLimit" : "userQuota"
            omissions.add("file above the server's \(setting)", at: place, text: file.name)
        } catch let error as ImportError {
            omissions.add("file that could not be read", at: place, text: "\(error)")
        }
        return nil
    }
}

extension StringProtocol where SubSequence == Substring {
    /// The longest beginning within a size that splits no scalar.
    func prefix(bytes: Int) -> Substring {
        let whole = self[...]
        var end = whole.utf8.index(whole.startIndex, offsetBy: bytes, limitedBy: whole.endIndex)
        while let index = end, index < whole.endIndex, whole.utf8[index] & 0xC0 == 0x80 {
            end = whole.utf8.index(before: index)
        }
        return Substring(whole.utf8[..<(end ?? whole.endIndex)])
    }
}
