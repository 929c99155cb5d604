import Bytes
import ChatText

/// Takes what a reader finds, in the export's order, and hands it on in the order of `Export.read`.
///
/// A conversation must name its members before its first message, and messages must be sorted.
/// Reading the export twice would give the first but not the second, since a ZIP entry cannot be
/// read from the middle. So messages wait in a `Spool`, and only their times and places are sorted.
final class Collector {
    /// Where a message comes in its conversation.
    struct Rank: Comparable {
        let atMs: UInt64
        let start: UInt64

        static func < (left: Rank, right: Rank) -> Bool {
            (left.atMs, left.start) < (right.atMs, right.start)
        }
    }

    /// A conversation whose messages are being collected.
    final class Draft {
        /// Keys of messages that the export pins outside the message itself.
        var pinned: Set<String> = []
        var roster: Roster = Roster()
        fileprivate var isInOrder = false
        /// An author is an index into the collector's `people`.
        fileprivate var places: [(atMs: UInt64, bytes: Range<UInt64>, author: Int)] = []
        /// The hash of each message's key, and that of what the message says.
        fileprivate var keys: [UInt64: UInt64] = [:]
        /// Of each author's last message.
        fileprivate var authors: [String: Rank] = [:]
        fileprivate var reactors: Set<String> = []
        fileprivate var mentioned: Set<String> = []
        /// The keys that messages answer.
        fileprivate var answered: Set<UInt64> = []
        /// Messages that have only the names of their missing files, in the export's order.
        fileprivate var shells: [Range<UInt64>] = []
        private var repeats: [String: Int] = [:]

        /// The keys of those who have written or reacted so far.
        var people: Set<String> { reactors.union(authors.keys) }

        /// The key of the one person who has written or reacted so far, if there is only one.
        var onlyPerson: String? {
            let all = people
            return all.count == 1 ? all.first : nil
        }

        /// Whether a message with this key was added.
        func has(_ key: String) -> Bool { keys[Collector.hash(key)] != nil }

        fileprivate func rank(_ atMs: UInt64, _ bytes: Range<UInt64>) -> Rank {
            Rank(atMs: isInOrder ? 0 : atMs, start: bytes.lowerBound)
        }

        /// How many messages come before a rank, once `places` are sorted.
        fileprivate func place(of wanted: Rank) -> Int {
            var (low, high) = (0, places.count)
            while low < high {
                let middle = (low + high) / 2
                if rank(places[middle].atMs, places[middle].bytes) < wanted {
                    low = middle + 1
                } else {
                    high = middle
                }
            }
            return low
        }

        /// `key`, with a number if it is taken.
        func unusedKey(_ key: String) -> String {
            guard has(key) else { return key }
            repeats[key, default: 1] += 1
            return "\(key)#\(repeats[key, default: 1])"
        }
    }

    let files: ExportFiles
    /// See ``Export/sharesHistory``.
    var sharesHistory: Bool = false

    private let prefix: String
    private let each: (Item) throws -> Void
    private let spool = Spool()
    private var people: [Person] = []
    private var numbers: [String: Int] = [:]
    private var unnamed: Set<String> = []
    private var inactive: Set<String> = []
    private var closed: Set<String> = []
    private var guests: Set<String> = []
    private var announced: Set<String> = []
    private var openDrafts = 0
    /// Where the reader is, and what the export says there.
    private var place: (name: String, text: () -> String) = ("", { "" })
    /// Whether something at this place has been omitted.
    private var isExplained = false

    init(program: Program, files: ExportFiles, each: @escaping (Item) throws -> Void) {
        prefix = program.name.lowercased() + ":"
        self.files = files
        self.each = each
    }

    /// The keys of the people whom no conversation has referred to.
    var bystanders: [String] { people.map(\.key).filter { !announced.contains($0) } }

    /// The keys of the people so far who are neither guests, bots nor closed accounts.
    var colleagues: Set<String> { Set(numbers.keys).subtracting(inactive).subtracting(guests) }

    /// Makes guests of all ``colleagues`` but these.
    func restrict(allBut keys: Set<String>) { guests.formUnion(colleagues.subtracting(keys)) }

    /// The key of the person or conversation `id`.
    func key(_ id: String) -> String { prefix + id }

    /// The key of the person `id`. The first name sticks; `fallback` serves until there is one.
    @discardableResult
    func person(
        _ id: String, name: String? = nil, username: String? = nil, fallback: String? = nil,
        isActive: Bool = true, isClosed: Bool = false, isGuest: Bool = false
    ) -> String {
        let key = key(id)
        if !isActive || isClosed { inactive.insert(key) }
        if isClosed { closed.insert(key) }
        if isGuest { guests.insert(key) }
        let name = name?.trimmed.nonEmpty
        if let number = numbers[key] {
            if let name, !announced.contains(key), unnamed.remove(key) != nil {
                people[number] = Person(key: key, name: name, username: username)
            }
        } else {
            numbers[key] = people.count
            let shown = name ?? fallback?.trimmed.nonEmpty ?? id.nonEmpty ?? "Unknown"
            people.append(Person(key: key, name: shown, username: username))
            if name == nil { unnamed.insert(key) }
        }
        return key
    }

    /// The shown name and the user name of the person with this key.
    func names(of key: String) -> [String] {
        numbers[key].map { [people[$0].name, people[$0].username].compactMap(\.self) } ?? []
    }

    /// What stands in a text for a mention until the person's name is known for good. The signs
    /// are control characters, which readers remove from their input.
    func mention(_ key: String) -> String {
        numbers[key].map { "\u{1}\($0)\u{1}" } ?? ""
    }

    /// Notes where the reader is, for omissions.
    func enter(_ name: String, saying text: @autoclosure @escaping () -> String = "") {
        (place, isExplained) = ((name, text), false)
    }

    /// The same for an entry of JSON, whose text is in `field`. One without text is shown whole.
    func enter(_ name: String, _ entry: JSON, field: String) {
        enter(name, saying: entry[field].text ?? entry.spelled)
    }

    /// `text` names what is left out, if that is not the whole entry.
    func omit(_ reason: Omission.Reason, _ text: String? = nil) throws {
        isExplained = true
        let text = text ?? place.text()
        try each(.omitted(Omission(reason: reason.rawValue, place: place.name, text: text)))
    }

    func omit(unreadable entry: JSON) throws { try omit(entry.isCut ? .tooLarge : .unreadable) }

    /// Runs `body`, which scans `path`. What came before a fault in the JSON is kept.
    func scan(_ path: String, _ body: (ByteScanner) throws -> Void) throws {
        do {
            try body(files.scan(path))
        } catch is ByteScanner.Malformed {
            enter(path)
            try omit(.brokenFile)
        }
    }

    /// The first of `paths` that the export contains, or nothing and an omission.
    func attachment(
        _ paths: [String], name: String? = nil, type: String? = nil, width: Int? = nil,
        height: Int? = nil
    ) throws -> [Attachment] {
        for path in paths {
            guard let size = files.size(of: path) else { continue }
            let name = (name ?? path).fileName.nonEmpty ?? path.fileName
            return [
                Attachment(
                    name: name, type: type ?? MediaType.of(name), size: size, path: path,
                    width: width.flatMap(UInt32.init(exactly:)),
                    height: height.flatMap(UInt32.init(exactly:)))
            ]
        }
        try files.requireSpelled(paths.first ?? "")
        try omit(.missingFile, name ?? paths.first)
        return []
    }

    /// Adds a reaction of `count` people, of whom the export names `people`. `code` is the export's
    /// name for the emoji.
    func react(
        _ emoji: String?, code: String?, by people: [String], count: Int?, to message: inout Message
    ) throws {
        guard let emoji = emoji.map(Emoji.qualified) else { return try omit(.unknownEmoji, code) }
        if people.count < max(count ?? 0, 1) { try omit(.anonymousReaction, emoji) }
        if !people.isEmpty { message.reactions.append(Reaction(emoji: emoji, by: people)) }
    }

    /// Messages are sorted by their times, unless the export has them in the order that people saw.
    func begin(isInOrder: Bool = false) -> Draft {
        openDrafts += 1
        let draft = Draft()
        draft.isInOrder = isInOrder
        return draft
    }

    /// Where a notice stands that the reader has just met.
    func position(in draft: Draft, atMs: UInt64) -> Roster.Position {
        Roster.Position(rank: draft.rank(atMs, spool.end..<spool.end), atMs: atMs)
    }

    /// Of messages with the same key, the first counts, and those that differ from it are reported.
    /// One that consists only of missing files is kept as their `fileNames` if replies, reactions
    /// or a pin need it. A name is nil if the export does not have it.
    func add(_ message: Message, to draft: Draft, fileNames: [String?] = []) throws {
        var message = message
        message.text = Markup.plainest(Markup.separatingMentions(message.text.trimmed))
        if message.text.isEmpty, message.files.isEmpty {
            let names = fileNames.map { $0?.fileName ?? "File" }.joined(separator: "\n")
            message.text = Markup.plainest(Markup.literal(names.trimmed))
            if !message.text.isEmpty { draft.shells.append(try spool.append(message)) }
            return isExplained ? () : try omit(.empty)
        }
        guard let first = draft.keys[Self.hash(message.key)] else {
            return admit(message, at: try spool.append(message), to: draft)
        }
        if first != Self.hash(contentOf: message) { try omit(.takenKey) }
    }

    private func admit(_ message: Message, at bytes: Range<UInt64>, to draft: Draft) {
        draft.keys[Self.hash(message.key)] = Self.hash(contentOf: message)
        if let target = message.replyTo { draft.answered.insert(Self.hash(target)) }
        for reaction in message.reactions { draft.reactors.formUnion(reaction.by) }
        draft.mentioned.formUnion(resolve(message.text).mentions.map(\.person))
        draft.places.append((message.atMs, bytes, numbers[message.author] ?? 0))
        let rank = draft.rank(message.atMs, bytes)
        draft.authors[message.author] = max(rank, draft.authors[message.author] ?? rank)
    }

    /// The newest come first, since one of them may answer another. In Slack, the first message of
    /// a thread answers itself.
    private func admitNeededShells(to draft: Draft) throws {
        for bytes in draft.shells.reversed() {
            let message = try spool.message(at: bytes)
            let isNeeded =
                draft.answered.contains(Self.hash(message.key)) || message.replyTo == message.key
                || !message.reactions.isEmpty || message.isPinned
                || draft.pinned.contains(message.key)
            if isNeeded, !draft.has(message.key) { admit(message, at: bytes, to: draft) }
        }
    }

    /// Hands on the conversation and its messages. Its key gets the program's prefix here.
    func finish(_ draft: Draft, as conversation: Conversation) throws {
        defer {
            openDrafts -= 1
            if openDrafts == 0 { spool.removeAll() }
        }
        enter(conversation.title.nonEmpty ?? conversation.key)
        try admitNeededShells(to: draft)
        if draft.places.isEmpty { return try omit(.emptyConversation) }
        draft.places = draft.places.sorted {
            draft.rank($0.atMs, $0.bytes) < draft.rank($1.atMs, $1.bytes)
        }
        let conversation = complete(conversation, with: draft)
        let named = draft.mentioned.union(draft.reactors).union(draft.authors.keys)
        for key in conversation.members + named.sorted() {
            guard announced.insert(key).inserted, let number = numbers[key] else { continue }
            people[number].isActive = !inactive.contains(key)
            people[number].isGuest = guests.contains(key)
            try each(.person(people[number]))
        }
        try each(.conversation(conversation))
        for (index, place) in draft.places.enumerated() {
            var message = try spool.message(at: place.bytes)
            message.place = index
            (message.text, message.mentionPlaces) = resolve(message.text)
            message.reactions = Self.merge(message.reactions)
            message.isFarewell =
                conversation.former.contains(message.author)
                && draft.authors[message.author]?.start == place.bytes.lowerBound
            if draft.pinned.contains(message.key) { message.isPinned = true }
            if message.replyTo == message.key { message.replyTo = nil }
            if let edited = message.editedAtMs, edited < message.atMs { message.editedAtMs = nil }
            try each(.message(message))
        }
    }

    private func complete(_ conversation: Conversation, with draft: Draft) -> Conversation {
        var whole = conversation
        let listed = Set(conversation.members)
        var members = listed.union(draft.authors.keys)
        if whole.isDirect, listed.count == 2, members.subtracting(listed).isSubset(of: inactive) {
            members = listed
        } else if whole.isDirect || !draft.roster.isListed {
            members.formUnion(draft.reactors)
        }
        whole.members = members.sorted()
        whole.isDirect = whole.isDirect && members.count == 2
        if whole.isNotes, members.count == 1 { whole.becomeDirect() }
        if !whole.isDirect {
            let isPrivate = conversation.isDirect || conversation.isNotes
            seat(in: &whole, from: draft, listed: listed, isPrivate: isPrivate)
        }
        if draft.places.contains(where: { Moment.isInSeconds($0.atMs) }) {
            whole.doubts.append(
                "Some of its messages are dated 1970. The export seems to count seconds where "
                    + "milliseconds belong: correct it before you import it.")
        }
        whole.key = prefix + whole.key
        whole.earlier = whole.earlier.map { earlier in
            Conversation.Earlier(key: prefix + earlier.key, pair: earlier.pair.map { prefix + $0 })
        }
        if let owner = whole.owner, !members.contains(owner) || !mayOwn(owner, whole) {
            whole.owner = nil
        }
        whole.title =
            whole.title.trimmed.nonEmpty
            ?? whole.members.compactMap { numbers[$0].map { people[$0].name } }.sorted().prefix(8)
            .joined(separator: ", ")
        return whole
    }

    private func mayOwn(_ key: String, _ group: Conversation) -> Bool {
        !group.former.contains(key) && !inactive.contains(key) && !guests.contains(key)
    }

    /// Decides who is still in a group, and what each member may read. A group `isPrivate` if it is
    /// a private chat in which others than its `listed` people have written.
    private func seat(
        in group: inout Conversation, from draft: Draft, listed: Set<String>, isPrivate: Bool
    ) {
        var roster = draft.roster
        if sharesHistory { roster.hidesHistory = false }
        group.isListed = roster.isListed
        let events = self.events(in: draft)
        func outcome(_ key: String) -> Roster.Outcome {
            // Only a list shows that a guest is still let in.
            let isOut = roster.isListed ? !listed.contains(key) : guests.contains(key)
            let counted = isOut && isPrivate ? [] : events[key, default: []]
            return roster.outcome(for: key, counted, isGone: isOut || closed.contains(key))
        }
        // Somebody must be able to read a channel in which only the channel itself wrote.
        if let exporter = roster.exporter, !isPrivate, !group.members.contains(exporter),
            outcome(exporter).isPresent,
            group.members.allSatisfy({ inactive.contains($0) || !outcome($0).isPresent })
        {
            group.members = (group.members + [exporter]).sorted()
        }
        for key in group.members {
            let found = outcome(key)
            if !found.isPresent { group.former.insert(key) }
            if found.stays != Conversation.whole { group.stays[key] = found.stays }
            group.doubts += found.doubts
        }
        group.doubts = group.doubts.distinct
        group.departed = roster.gone.union(events.keys).subtracting(group.members)
            .filter { !outcome($0).isPresent }
    }

    /// Each person's notices and messages, in order. Without notices, the last message is enough.
    private func events(in draft: Draft) -> [String: [Roster.Event]] {
        var events: [String: [Roster.Event]] = [:]
        let notices = draft.roster.isListed ? [:] : draft.roster.notices
        for (key, all) in notices {
            events[key] = all.sorted { $0.position.rank < $1.position.rank }.map {
                Roster.Event(
                    place: draft.place(of: $0.position.rank), atMs: $0.position.atMs, notice: $0)
            }
        }
        let noticed = Set(notices.keys.compactMap { numbers[$0] })
        for (index, one) in draft.places.enumerated() where noticed.contains(one.author) {
            events[people[one.author].key]?.append(Roster.Event(place: index, atMs: one.atMs))
        }
        for (key, rank) in draft.authors where notices[key] == nil {
            events[key] = [Roster.Event(place: draft.place(of: rank), atMs: rank.atMs)]
        }
        // The sort is stable, so a notice stays before the message whose place it has.
        return events.mapValues { $0.sorted { $0.place < $1.place } }
    }

    private func resolve(_ text: String) -> (text: String, mentions: [Mention]) {
        guard text.utf8.contains(1) else { return (text, []) }
        var (shown, mentions) = ("", [Mention]())
        for (index, part) in text.parts(separatedBy: "\u{1}").enumerated() {
            if index % 2 == 1, let number = Int(part), people.indices.contains(number) {
                let start = shown.utf8.count + 1
                shown += "@" + people[number].name
                mentions.append(Mention(person: people[number].key, name: start..<shown.utf8.count))
            } else {
                shown += part
            }
        }
        return (shown, mentions)
    }

    private static func merge(_ reactions: [Reaction]) -> [Reaction] {
        let groups = Dictionary(grouping: reactions, by: \.emoji)
        return reactions.map(\.emoji).distinct.map {
            Reaction(emoji: $0, by: groups[$0, default: []].flatMap(\.by).distinct)
        }
    }

    private static func hash(_ key: String) -> UInt64 { Checksum.xxh3(Array(key.utf8)) }

    private static func hash(contentOf message: Message) -> UInt64 {
        let parts = [message.author, message.text] + message.files.map(\.name)
        return hash(parts.joined(separator: "\0")) ^ message.atMs
    }
}
