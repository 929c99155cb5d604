internal import ChatModel
internal import EncryptionCore
internal import MagpieClient
internal import Synchronization

/// Turns the entries of encrypted conversations into what the user may see.
final class Reader: Sendable {
    /// What a message is signed under.
    struct Origin: Hashable {
        let conversation: ConversationID
        let sender: UserID
        let cid: ClientMessageID
    }

    /// A message whose signature holds.
    struct Opened {
        var content: Content
        let signer: PublicIdentity
    }

    private struct Place: Hashable {
        let conversation: ConversationID
        let seq: EntrySequence
    }

    /// What stands at a place.
    private struct Occupant {
        let origin: Origin
        let isInThread: Bool
    }

    /// The key epochs for one call, which loads them once more at most.
    private struct Keyring {
        var history: KeyEpochs.History
        var mayReload: Bool
        /// The hashes of those whose key does not open.
        var locked: Set<[UInt8]> = []
    }

    /// The cids that one call has asked for, nil where the server has none. All replies of a thread
    /// name its root, which the user may be unable to read.
    private typealias Cids = [EntrySequence: ClientMessageID?]

    private enum Outcome {
        case opened(Opened)
        case unreadable(ChatWarnings)
    }

    private static let dayMs: Milliseconds = 24 * 3_600_000

    private let memory: Memory
    private let server: any KeyServer
    private let keyEpochs: KeyEpochs
    private let surveyor: Surveyor
    private let keeper: Keeper
    /// Where each message was first shown. Anywhere else it is a repeat.
    private let shown = Mutex(Recent<Origin, EntrySequence>(capacity: 65_536))
    /// What the server has said of positions, which spares a call for each edit and reply.
    private let origins = Mutex(Recent<Place, Occupant>(capacity: 16_384))

    init(
        _ memory: Memory, _ server: any KeyServer, _ keyEpochs: KeyEpochs, _ surveyor: Surveyor,
        _ keeper: Keeper
    ) {
        self.memory = memory
        self.server = server
        self.keyEpochs = keyEpochs
        self.surveyor = surveyor
        self.keeper = keeper
    }

    /// After a restore, positions mean other messages.
    func forgetPositions() {
        shown.withLock { $0.removeAll() }
        origins.withLock { $0.removeAll() }
    }

    /// Notes where one of the user's own messages stands.
    func note(_ origin: Origin, at seq: EntrySequence, isInThread: Bool) {
        let occupant = Occupant(origin: origin, isInThread: isInThread)
        origins.withLock { $0[Place(conversation: origin.conversation, seq: seq)] = occupant }
        _ = isFirst(origin, at: seq)
    }

    /// The entries are all of one conversation.
    func read(_ entries: [Entry]) async throws -> [Reading] {
        guard let id = entries.first?.conversation else { return [] }
        if entries.contains(where: \.provesEncryption) { memory.noteEncryption(in: id) }
        guard memory.hasSeenEncryption(in: id) else { return entries.map(Reading.init) }
        // A full disk must not hide messages. The next write fails until the memory is saved.
        try? await memory.save()
        for entry in entries { noteOrigin(of: entry) }
        var keyring = try await keyring(for: entries, in: id)
        var cids = Cids()
        var readings: [Reading] = []
        for entry in entries {
            if let reading = try await read(entry, &keyring, &cids) { readings.append(reading) }
        }
        return readings
    }

    /// The user's own message as it is now, which an edit builds on.
    func ownMessage(at seq: EntrySequence, in id: ConversationID) async throws -> (Origin, Content)
    {
        guard let entry = try await entry(at: seq, in: id), let origin = entry.origin,
            case .message(let message) = entry.body, !message.isErased
        else { throw ServiceError(.notFound, field: "target", "there is no such message") }
        guard origin.sender == memory.user, message.content.encrypted != nil else {
            throw ServiceError(.permissionDenied, "only one's own encrypted messages are edited")
        }
        var keyring = try await keyring(for: [entry], in: id)
        // An edit signs the files anew, so they must not come from keys that the server made up.
        guard case .opened(let opened) = try await open(entry, from: origin, &keyring),
            memory.read(\.ownKeys).contains(where: { $0.keys.identity == opened.signer }),
            isFirst(origin, at: seq)
        else {
            throw ServiceError(.conflict, field: "target", "this device cannot read the message")
        }
        return (origin, opened.content)
    }

    /// What to sign for a reply in the thread of the message that `link` names.
    ///
    /// The server follows a reply to its root, and the content must name the same. But only the
    /// reply's sender is believed, or the server could choose which question the user answers.
    func thread(for link: ThreadLink, in id: ConversationID) async throws -> Content.SignedThread {
        if let known = occupant(at: link.root, in: id), !known.isInThread {
            return Content.SignedThread(link, rootCid: known.origin.cid)
        }
        let named = try await entry(at: link.root, in: id)
        guard let named, let outer = named.body.thread else {
            return Content.SignedThread(link, rootCid: named?.origin?.cid)
        }
        var keyring = try await keyring(for: [named], in: id)
        guard let origin = named.origin,
            case .opened(let opened) = try await open(named, from: origin, &keyring),
            var thread = opened.content.thread, thread.link == outer
        else {
            throw ServiceError(
                .conflict, field: "thread", "this device cannot verify that reply; name its root")
        }
        thread.link.isAlsoInConversation = link.isAlsoInConversation
        return thread
    }

    /// Who sent the message at a position, and under which cid, as far as the server tells.
    func origin(at seq: EntrySequence, in id: ConversationID) async throws -> Origin? {
        if let known = occupant(at: seq, in: id) { return known.origin }
        return try await entry(at: seq, in: id)?.origin
    }

    private func occupant(at seq: EntrySequence, in id: ConversationID) -> Occupant? {
        origins.withLock { $0[Place(conversation: id, seq: seq)] }
    }

    private func entry(at seq: EntrySequence, in id: ConversationID) async throws -> Entry? {
        do {
            let entries = try await server.entries(around: seq, in: id)
            let entry = entries.first { $0.seq == seq && $0.conversation == id }
            if let entry { noteOrigin(of: entry) }
            return entry
        } catch let error as ServiceError where !error.isPassing {
            return nil
        }
    }

    private func noteOrigin(of entry: Entry) {
        guard let origin = entry.origin else { return }
        let occupant = Occupant(origin: origin, isInThread: entry.body.thread != nil)
        origins.withLock { $0[Place(conversation: entry.conversation, seq: entry.seq)] = occupant }
    }

    private func isFirst(_ origin: Origin, at seq: EntrySequence) -> Bool {
        shown.withLock { shown in
            let first = shown[origin] ?? seq
            shown[origin] = first
            return first == seq
        }
    }

    private func keyring(for entries: [Entry], in id: ConversationID) async throws -> Keyring {
        let hashes = entries.compactMap { $0.content?.encrypted.flatMap(EncryptedMessage.init) }
            .map { Array($0.keyEpochHash) }
        guard !hashes.isEmpty else { return Keyring(history: .init(), mayReload: false) }
        let known = keyEpochs.known(in: id)
        if hashes.contains(where: { known?.named($0) == nil }) { surveyor.forget(id) }
        try await keeper.review(id)
        guard let history = keyEpochs.known(in: id) else {
            return Keyring(history: try await keyEpochs.reload(id), mayReload: false)
        }
        return Keyring(history: history, mayReload: memory.read { !$0.ownKeys.isEmpty })
    }

    /// Returns nil for a repeat.
    private func read(
        _ entry: Entry, _ keyring: inout Keyring, _ cids: inout Cids
    ) async throws -> Reading? {
        var reading = Reading(entry)
        guard let outer = entry.content else { return Reading(entry.saying("")) }
        guard outer.encrypted != nil else {
            reading.warnings = .notEncrypted
            return reading
        }
        let (id, seq) = (entry.conversation, entry.body.target ?? entry.seq)
        reading.isEncrypted = true
        reading.entry = entry.saying(EncryptedMessage.placeholder)
        reading.warnings = .unverified
        let origin = entry.body.target == nil ? entry.origin : try await origin(at: seq, in: id)
        guard let origin, origin.sender == entry.from else { return reading }
        switch try await open(entry, from: origin, &keyring) {
        case .unreadable(let warning): reading.warnings = warning
        case .opened(let opened):
            guard isFirst(origin, at: seq) else { return nil }
            let content = opened.content
            var plain = MessageContent(
                text: content.text, mentions: content.mentions, call: outer.call)
            if let original = content.replyTo, original.seq < seq,
                try await cid(at: original.seq, in: id, &cids) == original.cid
            {
                plain.replyTo = original.seq
            }
            reading.warnings = warnings(about: opened, in: entry)
            if try await isPlacedAsSigned(entry, content.thread, &cids) {
                plain.thread = entry.body.thread
            } else {
                reading.warnings.insert(.threadMismatch)
            }
            reading.entry.content = plain
            reading.files = content.media.map {
                ChatFile(reference: $0.reference, key: $0.key, in: id)
            }
            reading.writtenMs = content.writtenMs
        }
        return reading
    }

    /// Whether the server names the thread that the sender has signed. The entry of an edit names
    /// none, and a root that one of the two could not read has no cid to compare.
    private func isPlacedAsSigned(
        _ entry: Entry, _ signed: Content.SignedThread?, _ cids: inout Cids
    ) async throws -> Bool {
        guard case .message = entry.body else { return true }
        guard let signed else { return entry.body.thread == nil }
        guard signed.link == entry.body.thread, signed.link.root < entry.seq else { return false }
        guard let wanted = signed.rootCid else { return true }
        let found = try await cid(at: signed.link.root, in: entry.conversation, &cids)
        return found == nil || found == wanted
    }

    private func cid(
        at seq: EntrySequence, in id: ConversationID, _ cids: inout Cids
    ) async throws -> ClientMessageID? {
        if let known = cids[seq] { return known }
        let cid = try await origin(at: seq, in: id)?.cid
        cids[seq] = .some(cid)
        return cid
    }

    private func open(
        _ entry: Entry, from origin: Origin, _ keyring: inout Keyring
    ) async throws -> Outcome {
        guard let outer = entry.content,
            let message = outer.encrypted.flatMap(EncryptedMessage.init)
        else { return .unreadable(.unverified) }
        guard let keyEpoch = keyring.history.named(Array(message.keyEpochHash)) else {
            // Only an edit can be under a key epoch from which its reader was absent.
            let isPlausible = entry.editedAtMs != nil && !keyring.history.hasInvalid
            return .unreadable(isPlausible ? .changedWhileAway : .unverified)
        }
        guard keyEpoch.record.identity(of: memory.user) != nil else {
            return .unreadable(.changedWhileAway)
        }
        guard let key = try await key(of: keyEpoch, &keyring) else { return .unreadable(.locked) }
        guard let signer = keyEpoch.record.identity(of: origin.sender),
            var content = try? keyEpoch.decrypt(
                message.bytes, key: key, from: origin.sender, cid: origin.cid)
        else { return .unreadable(.unverified) }
        let kept = Set(outer.media.map(\.blob))
        content.media.removeAll { !kept.contains($0.reference.blob) }
        return .opened(Opened(content: content, signer: signer))
    }

    private func key(of keyEpoch: ValidKeyEpoch, _ keyring: inout Keyring) async throws -> [UInt8]?
    {
        guard !keyring.locked.contains(keyEpoch.hash) else { return nil }
        if let key = keyEpochs.key(of: keyEpoch, in: keyring.history) { return key }
        guard keyring.mayReload else {
            keyring.locked.insert(keyEpoch.hash)
            return nil
        }
        let history = try await keyEpochs.reload(keyEpoch.record.conversation)
        keyring = Keyring(history: history, mayReload: false)
        return try await key(of: keyEpoch, &keyring)
    }

    private func warnings(about opened: Opened, in entry: Entry) -> ChatWarnings {
        var warnings: ChatWarnings = []
        let (pin, people) = memory.read {
            ($0.pins[entry.from], $0.conversations[entry.conversation]?.trust.people ?? [])
        }
        if let pin, pin != opened.signer { warnings.insert(.otherKeys) }
        if !people.contains(entry.from) { warnings.insert(.notAMemberNow) }
        let arrivedMs = entry.editedAtMs ?? entry.atMs
        if let writtenMs = opened.content.writtenMs,
            arrivedMs - min(writtenMs, arrivedMs) > Self.dayMs
        {
            warnings.insert(.late)
        }
        return warnings
    }
}

extension Entry {
    /// Only an encrypted conversation has such an entry.
    var provesEncryption: Bool {
        if case .encryption = body { true } else { content?.encrypted != nil }
    }

    /// What a message that is not erased, or an edit of one, says.
    fileprivate var content: MessageContent? {
        get {
            switch body {
            case .message(let message) where !message.isErased: message.content
            case .edit(let target, let content) where target != 0: content
            default: nil
            }
        }
        set {
            guard let newValue else { return }
            if case .message(var message) = body {
                message.content = newValue
                body = .message(message)
            } else if case .edit(let target, _) = body {
                body = .edit(target: target, content: newValue)
            }
        }
    }

    /// A tombstone or an unreadable message, with nothing that the server may have written on it.
    /// Only the server can tell its thread.
    fileprivate func saying(_ text: String) -> Entry {
        var entry = self
        entry.content = MessageContent(text: text, thread: body.thread)
        return entry
    }

    fileprivate var editedAtMs: Milliseconds? {
        if case .message(let message) = body { message.editedAtMs } else { atMs }
    }

    fileprivate var origin: Reader.Origin? {
        guard case .message = body, let cid else { return nil }
        return Reader.Origin(conversation: conversation, sender: from, cid: cid)
    }
}
