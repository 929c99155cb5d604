import ChatEngine
import ChatModel

/// Whom and what the names in a search mean.
final class SearchNames {
    private let asker: UserID
    private let queries: SearchRun.Queries
    private let names: Names
    private let conversations: [Sight]
    /// The names that are titles, each with one conversation that has it, here or elsewhere.
    var titles: [String: ConversationID] = [:]
    private lazy var titled = Dictionary(grouping: conversations) { $0.title.lowercased() }

    /// - Parameter conversations: those that the asker may read.
    init(
        _ asker: UserID, _ queries: SearchRun.Queries, _ names: Names, _ conversations: [Sight]
    ) {
        self.asker = asker
        self.queries = queries
        self.names = names
        self.conversations = conversations
    }

    /// The user whose name it is, perhaps behind an `@`; nobody if the asker knows of none. Guests
    /// have no name, so an id will do too.
    func users(_ name: String) -> [UserID] {
        (UserID(name).map { [$0] } ?? names.users(name)).filter { user in
            // Of whom the rows cannot be read now, there may be messages.
            do {
                return try queries.user(user, asker: asker)?.isDeleted == false
            } catch {
                return true
            }
        }
    }

    /// What `in:` can mean: a conversation's id, the title of some of the asker's, or else the
    /// other's name of a direct one. A name behind an `@` is never a title. Other people's
    /// conversations are filtered out anyway.
    func conversations(_ name: String) -> [ConversationID] {
        if let id = ConversationID(name) { return [id] }
        if !name.hasPrefix("@"), case let title = name.lowercased(),
            let groups = titled[title]?.map(\.conversation) ?? titles[title].map({ [$0] })
        {
            titles[title] = groups.first
            return groups
        }
        return users(name).flatMap { names.pairs(asker, $0) }
    }
}
