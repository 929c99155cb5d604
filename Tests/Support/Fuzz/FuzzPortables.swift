import Bytes
import ChatModel

@testable import NodeCore

#if Testable || DEBUG
    import SearchIndex

    @testable import ChatSearch
#endif

/// Values that nodes send to each other. An input's first byte names a sample, and the rest is read
/// as a value of its type. The types are internal, so only builds for tests have samples.
struct FuzzPortables {
    private let samples: [any Portable]

    var seeds: [[UInt8]] { samples.enumerated().map { [UInt8($0.offset)] + $0.element.packed } }

    func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        guard let first = input.first, Int(first) < samples.count else { return .refused }
        let kind = type(of: samples[Int(first)])
        guard let bytes = try? kind.init(unpacking: Array(input.dropFirst())).packed else {
            return .refused
        }
        precondition(
            (try? kind.init(unpacking: bytes).packed) == bytes, "what was read reads back the same")
        return .accepted
    }

    #if Testable || DEBUG
        private static let user = UserID(high: 1, low: 1)
        private static let room = ConversationID(high: 9, low: 9)

        static let sourceFrames: FuzzPortables = {
            let audience = Audience(ascending: [user])
            let events: [Event] =
                Samples.entries.map { Event.entry($0.entry, audience: audience) } + [
                    .entries(room, 2...9, audience: audience),
                    .own(user: user, room, OwnSettings()),
                ]
            let asked: [NoteToSource] = [
                .subscribe(2, after: 300), .users([user], areOnline: true),
                .command(number: 1, .last, [1, 2]), .release(read: 4),
            ]
            let answered: [NoteFromSource] = [
                .subscribed(2, hasGap: true), .typing(room, user, audience),
                .typing(room, user, nil, thread: 7),
                .result(number: 1, .success(.conversation(room, isNew: true))),
                .reply(number: 2, .failure(.olderNodes)),
            ]
            let applied = NoteFromSource.applied(AppliedEntry(shard: 2, events: events))
            return FuzzPortables(samples: [
                SourceFrame(link: 1, number: 2, notes: asked),
                SourceFrame(link: 1, number: 2, notes: answered),
                SourceFrame(link: 1, number: 2, notes: [applied]),
            ])
        }()

        static let searchQuestions: FuzzPortables = {
            var terms = SearchTerms(titles: ["plans": room])
            terms.frequencies.counts[Array("gold".utf8)] = 3
            let place = SearchPosition(
                time: 300, key: DocumentKey(conversation: SearchID(room), seq: 7))
            let hit = SearchHitView(
                entry: Samples.entries[0].entry, snippet: "gold",
                highlights: [TextSpan(start: 0, length: 4)])
            return FuzzPortables(samples: [
                SearchQuestion(
                    asker: user, query: SearchQuery(text: "gold in:plans"), nowMs: 400, count: 4,
                    after: place, terms: terms),
                SearchPart(hits: [.init(position: place, shown: hit)], end: place), terms,
            ])
        }()
    #else
        static let sourceFrames = FuzzPortables(samples: [])
        static let searchQuestions = FuzzPortables(samples: [])
    #endif
}
