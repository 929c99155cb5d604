import Bytes
import ChatEngine
import ChatModel
import Testing

/// Sends, imports and limits in one conversation, against a list of messages with their times.
@Suite struct ExpiryModelTests {
    private struct Note {
        let seq: EntrySequence
        let sentMs: Milliseconds
        let isNews: Bool
        var text: String
        var hasFile: Bool

        var isGone: Bool { text.isEmpty && !hasFile }
    }

    private static let minute: Milliseconds = 60_000
    private let reader = Make.user(1)
    private let writer = Make.user(2)
    private let file = MediaReference(blob: Make.blob(1), name: "f")
    private var world = World()
    private var random = SplitMix64(seed: 0)
    private var notes: [Note] = []
    private let group: ConversationID

    init() throws {
        world.nowMs = 1_000 * Self.minute
        world.level = .second
        group = try world.group([writer, reader])
    }

    /// The first import happens at level 2, which indexes nothing and counts it as unread.
    @Test(
        "Exactly what is old enough expires, wherever it lies", arguments: [1, 2, 3, 4] as [UInt64])
    mutating func expiry(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        var lastAtMs: Milliseconds = 0
        for round in 0..<12 {
            let hint: Comment = "seed \(seed), round \(round)"
            for _ in 0...number(3) { lastAtMs = try send() }
            for _ in 0...(round == 5 ? 2 : 0) { try importSome(round == 5 ? 120 : 8) }
            world.level = .newest
            if round > 0 { #expect(try view.lastAtMs == lastAtMs, hint) }
            world.nowMs += number(15) * Self.minute
            _ = try world.run([])
            let rule = Retention(text: lifetime(), files: lifetime())
            let (wanted, told) = (expire(by: rule), try forecast(of: rule))
            #expect(told.messages == wanted.messages && told.files == wanted.files, hint)
            #expect(told.conversations == min(1, wanted.messages + wanted.files), hint)
            try enforce(rule)
            if round > 0 { #expect(try view.lastAtMs == lastAtMs, hint) }
            try compare(hint)
        }
        #expect(notes.contains { $0.isGone && $0.seq > notes.first { !$0.isGone }?.seq ?? .max })
    }

    private var view: ConversationView {
        get throws { try #require(try world.ask.conversation(group, asker: reader)) }
    }

    private mutating func number(_ most: UInt64) -> UInt64 {
        UInt64.random(in: 0...most, using: &random)
    }

    private mutating func lifetime() -> Lifetime? {
        number(3) == 0 ? nil : Lifetime(ms: (20 + number(400)) * Self.minute)
    }

    private mutating func content() -> MessageContent {
        let kind = number(3)
        return MessageContent(text: kind == 0 ? "" : "words", media: kind < 2 ? [file] : [])
    }

    private mutating func send() throws -> Milliseconds {
        let content = content()
        let sent = try world.send(content.text, by: writer, to: group, media: content.media)
        note(content, at: sent.seq, sentMs: sent.atMs, isNews: true)
        return sent.atMs
    }

    private mutating func importSome(_ count: UInt64) throws {
        let head = try view.state.head
        var messages: [ImportedMessage] = []
        for seq in (head + 1)...(head + count) {
            let author = Author(user: number(1) == 0 ? reader : writer, cid: Make.cid(seq))
            let message = ImportedMessage(
                author: author, atMs: world.nowMs - (1 + number(500)) * Self.minute,
                content: content())
            messages.append(message)
            let isNews = world.level < .third && author.user != reader
            note(message.content, at: seq, sentMs: message.atMs, isNews: isNews)
        }
        try #require(try world.run(.imported(group, .messages(messages))) == .done)
    }

    private mutating func note(
        _ content: MessageContent, at seq: EntrySequence, sentMs: Milliseconds, isNews: Bool
    ) {
        notes.append(
            Note(
                seq: seq, sentMs: sentMs, isNews: isNews, text: content.text,
                hasFile: !content.media.isEmpty))
    }

    /// The model's whole rule. Returns what has gone.
    private mutating func expire(by rule: Retention) -> RetentionForecast {
        var gone = RetentionForecast()
        for (place, before) in notes.enumerated() {
            let ageMs = world.nowMs - before.sentMs
            if ageMs >= rule.text?.ms ?? .max { notes[place].text = "" }
            if ageMs >= min(rule.text?.ms ?? .max, rule.files?.ms ?? .max) {
                notes[place].hasFile = false
            }
            if notes[place].isGone != before.isGone { gone.messages += 1 }
            if notes[place].hasFile != before.hasFile { gone.files += 1 }
        }
        return gone
    }

    /// In small parts, so that they end within the conversation.
    private func forecast(of rule: Retention) throws -> RetentionForecast {
        var sum = RetentionForecast()
        repeat {
            let part = try world.ask.retention.forecast(
                of: RetentionPolicy(standard: rule), unexempting: nil, cursor: sum.cursor,
                wallMs: world.nowMs, entriesMax: 60)
            sum.add(part)
        } while sum.cursor != nil
        return sum
    }

    private mutating func enforce(_ rule: Retention) throws {
        try world.change(.setRetention(RetentionPolicy(standard: rule)))
        for _ in 0..<100 {
            let due =
                try world.ask.retention.dueRanges(in: group, received: 0, wallMs: world.nowMs)
                + world.ask.retention.dueImports(in: group, wallMs: world.nowMs)
            if due.isEmpty { return }
            try #require(try world.run(due.map(\.command)).allSatisfy { $0 == .done })
        }
        Issue.record("expiry never ends")
    }

    private func compare(_ hint: Comment) throws {
        for note in notes {
            let page = try world.ask.page(
                of: group, asker: reader, anchor: .around(note.seq), limit: 1)
            guard case .message(let message)? = page?.entries.first?.body else { throw Stop() }
            let found = (message.content.text, !message.content.media.isEmpty, message.isErased)
            try #require(found == (note.text, note.hasFile, note.isGone), "\(hint), \(note)")
        }
        #expect(try view.state.unread == UInt64(notes.count { $0.isNews && !$0.isGone }), hint)
    }
}
