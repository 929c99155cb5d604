import Bytes
package import ChatModel
import LSMTree

/// In which conversations has somebody last reacted to a user's messages?
struct ReactedQuestion: RowQuestion, PortableRecord {
    typealias Part = [ListPlace]
    static let kind: QuestionKind = .reacted

    var user: UserID

    func answer(in queries: ChatQueries<some RowView>) throws -> [ListPlace] {
        try queries.inbox.answer(self)
    }

    static var blank: Self { Self(user: .zero) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) { try coder.field(&user) }
}

/// What others have lately reacted to a user's messages with.
extension InboxQueries {
    /// A message and the notes about it, the newest first.
    private struct Fold {
        let conversation: ConversationID
        let target: EntrySequence
        let notes: [ReactedRow.Note]
    }

    /// The user's messages with the newest reactions, the newest first. Those whom the user blocks
    /// are left out. It reads a row in each of at most ``ReactedMessage/countMax`` conversations.
    package func reactions(to user: UserID, _ names: Names) throws -> ListView<ReactedMessage> {
        let found = try chat.gather(ReactedQuestion(user: user))
        let places = found.parts.joined().sorted(by: >).prefix(ReactedMessage.countMax)
        let rows = try chat.collect(places) { place in
            (id: place.conversation, notes: try notes(for: user, in: place.conversation))
        }
        let people = Set(rows.values.flatMap { $0.notes.map(\.user) }).sorted()
        let heard = try chat.collect(people) { person in
            try chat.relations.standing(of: person, with: user, names).isBlocked ? nil : person
        }
        let isHeard = Set(heard.values).contains
        var folds: [(place: (Milliseconds, ConversationID, EntrySequence), fold: Fold)] = []
        for (id, notes) in rows.values {
            for (target, notes) in Dictionary(grouping: notes.reversed(), by: \.target) {
                guard let newest = notes.first(where: { isHeard($0.user) }) else { continue }
                let fold = Fold(conversation: id, target: target, notes: notes)
                folds.append(((newest.atMs, id, newest.seq), fold))
            }
        }
        folds.sort { $0.place > $1.place }
        let shown = try chat.collect(folds.prefix(ReactedMessage.countMax)) {
            try message($0.fold, of: user, isHeard)
        }
        var bytes = 0
        let items = shown.values.prefix {
            bytes += $0.message.estimatedBytes
            return bytes <= Limits.pageBytesMax
        }
        return ListView(
            items: Array(items), cursor: nil,
            isPartial: found.isPartial || rows.isPartial || heard.isPartial || shown.isPartial)
    }

    /// The places in scope with the newest reactions. The user's ``KeptList`` remembers the times,
    /// so rows are read only where a conversation has changed.
    func answer(_ question: ReactedQuestion) throws -> [ListPlace] {
        var best = BestPlaces(countMax: ReactedMessage.countMax, below: nil)
        var list = try chat.list.currentList(of: question.user)
        for part in list.parts.indices where chat.scope?.contains(shards.dataShards[part]) ?? true {
            for index in list.parts[part].items.indices {
                let item = list.parts[part].items[index]
                let atMs =
                    try item.reactedAtMs
                    ?? notes(for: question.user, in: item.conversation).last?.atMs ?? 0
                if item.reactedAtMs == nil { list.parts[part].items[index].reactedAtMs = atMs }
                if atMs > 0 { best.offer(ListPlace(atMs: atMs, conversation: item.conversation)) }
            }
        }
        lists?.keep(list, of: question.user)
        return best.places
    }

    /// Those who have left have none. The times are as readers see them.
    private func notes(for user: UserID, in conversation: ConversationID) throws
        -> [ReactedRow.Note]
    {
        let row = try ReactedRow.read(view, conversation, user)
        guard !row.notes.isEmpty, let reader = try Reader(user, in: conversation, view),
            !reader.sight.hasLeft
        else { return [] }
        let times = try chat.times(of: conversation, reader.head)
        return row.notes.filter { reader.sight.stretches.contains($0.target) }.map { note in
            var note = note
            note.atMs = times.shown(note.atMs, of: note.seq)
            return note
        }
    }

    /// Nil if a repair has left the notes without their message or their reactions.
    private func message(_ fold: Fold, of user: UserID, _ isHeard: (UserID) -> Bool) throws
        -> ReactedMessage?
    {
        let (id, target) = (fold.conversation, fold.target)
        func emoji(of person: UserID) throws -> [String] {
            let key = KeySchema.ownReactions(id, by: person, to: target)
            return try view.row(.conversations, key, OwnReactionsRow.self)?.emoji ?? []
        }
        try chat.prefetch(in: id, fold.notes.map(\.user) + [user], emoji)
        guard let reader = try Reader(user, in: id, view),
            let entry = try chat.entries(in: [target...target], for: reader).first,
            case .message(let message) = entry.body, !message.isErased
        else { return nil }
        let noted = try fold.notes.map { ReactorView(user: $0.user, emoji: try emoji(of: $0.user)) }
        let reactors = noted.filter { isHeard($0.user) && !$0.emoji.isEmpty }
        guard let newest = fold.notes.first(where: { $0.user == reactors.first?.user }) else {
            return nil
        }
        let all = message.reactions.reduce(UInt64(0)) { $0 &+ $1.count &- ($1.isMine ? 1 : 0) }
        let known = UInt64(noted.reduce(0) { $0 + $1.emoji.count })
        return ReactedMessage(
            message: entry, reactors: reactors, moreCount: all - min(all, known), atMs: newest.atMs)
    }
}
