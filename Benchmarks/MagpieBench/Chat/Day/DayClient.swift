import NIOCore

/// What a person's client says during the working day, in the words of one engine.
protocol DayLink: Link {
    /// Another conversation comes onto the screen.
    func show(_ conversation: Int, leaving previous: Int?)
    /// Asks for the newest ``DayClient/pageSize`` entries.
    func load(_ conversation: Int)
    func type(in conversation: Int)
    /// Tells the marks that the client has in these conversations.
    func mark(_ conversations: [Int])
    /// `position` is the message's, as the link has told it to the client.
    func react(to number: UInt64, at position: UInt64, in conversation: Int)
    func ping()
}

/// One person's chat program, which outlasts its connections. It decides when to speak as the web
/// client does in `data/marks.js` and `chat/pane.js`, for all engines alike.
///
/// Lives on the load generator's loop.
final class DayClient {
    /// How far a conversation has come. A position is any number that grows with its entries.
    struct Marks: Equatable {
        var delivered: UInt64 = 0
        var read: UInt64 = 0
        /// The number of the newest message.
        var message: UInt64 = 0
    }

    /// What clients get beside messages. The counts show that a server has done that work.
    enum Signal: CaseIterable {
        case marks, typings, reactions, pages
    }

    static let pageSize: Int = 60
    static let emoji: String = "👍"
    private static let markPause: TimeAmount = .milliseconds(150)
    private static let reactionPause: TimeAmount = .milliseconds(500)

    let person: Int
    let day: WorkingDay
    let conversations: [Int]
    private(set) var marks: [Int: Marks] = [:]
    /// The conversation on the screen.
    private(set) var current: Int?
    /// What a link needs to resume where its predecessor has ended.
    var cursor: [String: String] = [:]
    var heard: [Signal: Int] = [:]
    private let loop: any EventLoop
    private weak var lastLink: (any DayLink)?
    private var seen: Set<UInt64> = []
    /// The marks of these conversations are told when the pause is over.
    private var due: [Int] = []

    init(person: Int, day: WorkingDay, on loop: any EventLoop) {
        self.person = person
        self.day = day
        self.loop = loop
        conversations = day.conversations(of: person)
    }

    /// Nil while the client is offline. Typing and pings are then lost, as in the web client.
    var link: (any DayLink)? { lastLink?.isOver == false ? lastLink : nil }

    /// The position of the next message, for an engine that gives none.
    var nextPosition: UInt64 { UInt64(seen.count + 1) }

    /// A link has signed in.
    func attach(_ link: any DayLink) {
        lastLink = link
        if let current { link.show(current, leaving: nil) }
        tellMarks()
    }

    func open(_ conversation: Int, loads: Bool) {
        if conversation != current { link?.show(conversation, leaving: current) }
        current = conversation
        if loads { link?.load(conversation) }
        guard let own = marks[conversation], own.read < own.delivered else { return }
        marks[conversation]?.read = own.delivered
        tellSoon(conversation)
    }

    /// The device has these entries from the start, and has read them.
    func begin(_ conversation: Int, at position: UInt64) {
        marks[conversation] = Marks(delivered: position, read: position)
    }

    /// The conversation has an entry at `position`. Only those of others are marked.
    func advance(_ conversation: Int, to position: UInt64, isOwn: Bool = false) {
        guard position > marks[conversation, default: Marks()].delivered else { return }
        marks[conversation, default: Marks()].delivered = position
        if conversation == current { marks[conversation]?.read = position }
        if !isOwn { tellSoon(conversation) }
    }

    /// A message has come, live or in a page. Returns whether it is news from somebody else.
    func receive(_ number: UInt64, at position: UInt64) -> Bool {
        let message = day.message(number)
        guard message.writer != person, seen.insert(number).inserted else { return false }
        advance(message.conversation, to: position)
        marks[message.conversation]?.message = number
        if message.reactor == person {
            loop.assumeIsolated().scheduleTask(in: Self.reactionPause) {
                self.link?.react(to: number, at: position, in: message.conversation)
            }
        }
        return true
    }

    private func tellSoon(_ conversation: Int) {
        if due.isEmpty {
            loop.assumeIsolated().scheduleTask(in: Self.markPause) { self.tellMarks() }
        }
        if !due.contains(conversation) { due.append(conversation) }
    }

    private func tellMarks() {
        guard let link, !due.isEmpty else { return }
        link.mark(due)
        due = []
    }
}
