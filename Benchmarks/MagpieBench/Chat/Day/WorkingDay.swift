import Bytes

/// The script of a company's working day. What happens around a message follows from the seed and
/// the message's number alone, so all engines get the same, and a pace only plays it faster.
///
/// In life, 500 people who are online write about one message a second. So a message is the
/// script's second: somebody who types for six seconds begins six messages earlier.
final class WorkingDay: Sendable {
    struct Message: Equatable {
        let writer: Int
        let conversation: Int
        /// Another member who is online, if there is one. They open the conversation later.
        var reader: Int?
        /// The reader, if they react to it.
        var reactor: Int?
    }

    /// What somebody does between two messages.
    enum Act: Equatable {
        /// If the device lacks the conversation's history, it `loads` a page.
        case open(conversation: Int, loads: Bool)
        case type(conversation: Int)
        case reconnect
    }

    /// Any so many consecutive messages go to each size of conversation equally often.
    static let cycle: Int = 50
    /// The company is divided once for each line, into conversations of that size. So everybody is
    /// in five groups and up to six direct conversations, which get `messages` of each cycle.
    private static let divisions: [(size: Int, messages: Int)] = [
        (200, 1), (50, 3), (20, 5), (10, 6), (5, 10),
        (2, 5), (2, 4), (2, 4), (2, 4), (2, 4), (2, 4),
    ]
    /// The web client says "typing" at the first key and then every three seconds, in which a
    /// person types 15 characters. A longer text than `typingsMax` allow is pasted.
    private static let typingSeconds: UInt64 = 3
    private static let typedBytes: Int = 15
    private static let typingsMax: UInt64 = 10
    private static let readAfterSeconds: UInt64 = 20
    private static let messagesPerReaction: UInt64 = 10
    private static let messagesPerPage: UInt64 = 10
    private static let messagesPerReconnect: UInt64 = 20

    let people: Int
    /// The people from 0 to here are online.
    let online: Int
    /// The members of each conversation, ascending. Those of two are direct conversations.
    let members: [[Int]]
    /// For each division and person, their conversation.
    private let places: [[Int]]
    /// The division of each message in a cycle.
    private let turns: [Int]
    private let texts: [[UInt8]]
    private let seed: UInt64

    /// `people` is a multiple of 10.
    init(people: Int, corpus: [String], seed: UInt64) {
        var generator = SplitMix64(seed: seed)
        var members: [[Int]] = []
        var numbers: [[Int]: Int] = [:]
        places = Self.divisions.map { size, _ in
            let order = (0..<people).shuffled(using: &generator)
            var places = order
            for start in stride(from: 0, to: people, by: size) {
                let own = order[start..<min(people, start + size)].sorted()
                let number = numbers[own] ?? members.count
                if numbers.updateValue(number, forKey: own) == nil { members.append(own) }
                for person in own { places[person] = number }
            }
            return places
        }
        turns = Self.divisions.enumerated().flatMap { repeatElement($0, count: $1.messages) }
            .shuffled(using: &generator)
        texts = corpus.shuffled(using: &generator).prefix(20_000).map { text in
            // XML has no way to write most control characters.
            let scalars = text.unicodeScalars.prefix(1_000).map {
                $0.value < 0x20 || $0.properties.isNoncharacterCodePoint ? " " : $0
            }
            return Array(String(String.UnicodeScalarView(scalars)).utf8)
        }
        (self.people, online, self.members, self.seed) = (people, people / 2, members, seed)
    }

    func conversations(of person: Int) -> [Int] { places.map { $0[person] }.distinct }

    /// The other person of a direct conversation; nil for a group.
    func partner(of person: Int, in conversation: Int) -> Int? {
        members[conversation].count == 2 ? members[conversation].first { $0 != person } : nil
    }

    func onlineCount(in conversation: Int) -> Int {
        members[conversation].partitioningIndex { $0 >= online }
    }

    func text(_ number: UInt64) -> [UInt8] { texts[Int(number % UInt64(texts.count))] }

    func message(_ number: UInt64) -> Message {
        var generator = SplitMix64(seed: SplitMix64.mix(number) ^ seed)
        let writer = Int(generator.next() % UInt64(online))
        let conversation = places[turns[Int(number % UInt64(Self.cycle))]][writer]
        var message = Message(writer: writer, conversation: conversation)
        let others = onlineCount(in: conversation) - 1
        guard others > 0 else { return message }
        let place = Int(generator.next() % UInt64(others))
        let own = members[conversation]
        message.reader = own[own[place] < writer ? place : place + 1]
        if generator.next() % Self.messagesPerReaction == 0 { message.reactor = message.reader }
        return message
    }

    /// What people do after this message and before the next.
    func acts(after number: UInt64) -> [(person: Int, act: Act)] {
        var acts: [(person: Int, act: Act)] = []
        for typing in 0..<Self.typingsMax {
            let later = number + 1 + typing * Self.typingSeconds
            let first = min(UInt64(text(later).count / Self.typedBytes), Self.typingsMax - 1)
            guard typing <= first else { continue }
            let message = message(later)
            if typing == first {
                acts.append(
                    (message.writer, .open(conversation: message.conversation, loads: false)))
            }
            acts.append((message.writer, .type(conversation: message.conversation)))
        }
        var generator = SplitMix64(seed: SplitMix64.mix(~number) ^ seed)
        let earlier = message(number &- Self.readAfterSeconds)
        if let reader = earlier.reader {
            let loads = generator.next() % Self.messagesPerPage == 0
            acts.append((reader, .open(conversation: earlier.conversation, loads: loads)))
        }
        if number % Self.messagesPerReconnect == 0 {
            acts.append((Int(generator.next() % UInt64(online)), .reconnect))
        }
        return acts
    }
}
