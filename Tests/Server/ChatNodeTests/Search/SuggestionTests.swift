import Bytes
import ChatModel
import Session
import Simulation
import Testing

@testable import ChatNode

@Suite("Suggestions for searches that find nothing")
struct SuggestionTests {
    private let node: SimulatedNode
    private let ann: Identity
    private let bob: Identity
    private var cid: UInt64 = 0

    init() throws { (node, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 74) }

    @discardableResult
    private mutating func say(_ text: String, in group: ConversationID) throws -> Sent {
        cid += 1
        return try #require(node.send(text, to: .conversation(group), by: ann, cid: cid))
    }

    private mutating func change(_ change: MessageChange, in group: ConversationID) throws {
        cid += 1
        let request = MessageRequest(
            .conversation(group), cid: ClientMessageID(high: 7, low: cid), change)
        _ = try #require(node.change(.message(request), by: ann)?.sent)
    }

    private func search(_ text: String, _ languages: [String] = ["en", "de"]) throws -> SearchView {
        var query = SearchQuery(text: text)
        query.languages = languages
        return try node.search(query, for: bob)
    }

    @Test("Typos are mended, words lengthened, parted or joined, and fillers dropped")
    mutating func kinds() throws {
        let group = try node.group(of: [bob.user], by: ann)
        for text in [
            "The invoices are overdue", "Die Stromrechnung von Müller", "thank you all",
            "from Paris", "a form", "football", "a foot", "a ball",
        ] {
            try say(text, in: group)
        }
        for (typed, suggested) in [
            ("invocies overdue", "invoices overdue"), ("overdeu", "overdue"), ("Müllre", "Müller"),
            ("rechnung", "Stromrechnung"), ("thankyou", "thank you"), ("form Paris", "from Paris"),
            ("where is my invoice", "invoice"), ("what about the invocies", "invoices"),
            ("from:ann ovredue -paid", "from:ann overdue -paid"), ("zebra", nil),
            ("\"overdeu\"", nil), ("over due", "overdue"), ("Rechnung Strom ", "Stromrechnung"),
            ("foot ball", "football"),
        ] {
            let found = try search(typed)
            #expect(found.hits.isEmpty && found.suggestion == suggested, "\(typed)")
            if let suggested { #expect(try !search(suggested).hits.isEmpty) }
        }
        #expect(try search("overdue").suggestion == nil)
        #expect(try search("ovredue ", []).suggestion == "overdue")
        node.stop()
    }

    @Test("Edits in a group that the asker has left change no suggestion")
    mutating func hiddenEdits() throws {
        let (own, left) = (
            try node.group(of: [bob.user], by: ann), try node.group(of: [bob.user], by: ann)
        )
        try say("kingfisher nest", in: own)
        let seqs = try (0..<4).map { _ in try say("plain", in: left).seq }
        _ = try #require(node.change(.changeMember(left, user: bob.user, role: nil), by: ann)).get()
        for seq in seqs {
            try change(.edit(seq, MessageContent(text: "afish bfish cfish dfish")), in: left)
        }
        #expect(try search("fish nest").suggestion == "kingfisher nest")
        node.stop()
    }

    @Test("Every word that a suggestion adds stands in a message that the asker can read")
    mutating func revealsNothing() throws {
        var random = SplitMix64(seed: 74)
        // The words are so alike that most have a typo's distance from a secret one.
        func word() -> String {
            String((0..<5).map { _ in Array("bdklt")[Int(random.next() % 5)] })
                + ["", "s", "ing"][Int(random.next() % 3)]
        }
        let groups = try (0..<3).map { try node.group(of: $0 == 0 ? [] : [bob.user], by: ann) }
        var (readable, later): (Set<String>, [EntrySequence]) = ([], [])
        for round in 0..<160 {
            let text = word()
            try say(word(), in: groups[0])
            let group = groups[1 + round % 2]
            let sent = try say(text, in: group)
            switch round % 8 {
            case 0: try change(.erase(sent.seq), in: group)
            case 1, 3: later.append(sent.seq)
            default: readable.insert(text)
            }
        }
        _ = try #require(node.change(.changeMember(groups[2], user: bob.user, role: nil), by: ann))
            .get()
        for seq in later { try change(.edit(seq, MessageContent(text: word())), in: groups[2]) }
        try say(word(), in: groups[2])
        var count = 0
        for _ in 0..<300 {
            let typed = [word(), String(word().dropFirst()), word() + word()][
                Int(random.next() % 3)]
            guard let suggestion = try search(typed).suggestion else { continue }
            count += 1
            #expect(
                readable.isSuperset(of: suggestion.split(separator: " ").map(String.init)),
                "\(typed): \(suggestion)")
        }
        #expect(count > 30)
        node.stop()
    }
}
