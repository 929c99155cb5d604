import ChatImport
import ChatModel
import Secrets

/// Where on the server a conversation of an export goes.
///
/// The key of a group holds the scope. Release 0.3.0 left the scope out, and gave some chats of
/// WhatsApp another key or another kind. What it made is used again if its messages or members show
/// that it is the same conversation: see docs/decisions/0036-keys-of-imports.md.
struct ImportDestination {
    /// The server's key for a group.
    private(set) var key: String
    private(set) var kind: ConversationKind
    /// A direct conversation of 0.3.0, whose two people may not be those of today's reading.
    private(set) var direct: ConversationID?
    private var messagePrefix: String

    /// `first` are the conversation's first messages.
    init(
        of source: Conversation, from program: Program, first: [ChatImport.Message],
        accounts: ImportAccounts, server: OperatorAccess
    ) throws {
        key = accounts.scoped("\0" + source.key)
        kind = source.isDirect ? .direct : .group
        messagePrefix = source.key
        // The accounts of its two people keep a direct conversation apart.
        if source.isDirect, source.earlier == nil { return }
        let current = ImportTraces.Question(key: key, peer: nil, members: [], messages: [])
        if try server.traces(current) != nil {
            kind = .group
            return
        }
        let earlierKey = source.earlier?.key ?? source.key
        // An account that --as names may be in the groups of several scopes, so it shows nothing.
        let members = source.members.filter { !accounts.isNamed($0) }.compactMap {
            accounts[$0]?.id
        }
        var question = ImportTraces.Question(
            key: earlierKey, peer: nil, members: Array(members.prefix(Limits().membersPerCall)),
            messages: first.prefix(ImportChange.messagesMax).compactMap { message in
                accounts[message.author].map {
                    Author(user: $0.id, cid: Self.cid(earlierKey, message.key))
                }
            })
        if let traces = try server.traces(question),
            Self.isSame(traces, among: question.members.count, program, accounts.scope)
        {
            (key, kind, messagePrefix) = (earlierKey, .group, earlierKey)
        } else if let pair = source.earlier?.pair, pair.count == 2 {
            (question.key, question.peer) = (accounts.scoped(pair[0]), accounts.scoped(pair[1]))
            guard let traces = try server.traces(question), traces.ownMessages > 0 else { return }
            (direct, messagePrefix) = (traces.conversation, earlierKey)
        }
    }

    /// What stands for a message of the export here.
    func cid(_ key: String) -> ClientMessageID { Self.cid(messagePrefix, key) }

    private static func cid(_ prefix: String, _ key: String) -> ClientMessageID {
        ClientMessageID(hash: SHA256.hash(Array("\(prefix)\0\(key)".utf8)))
    }

    /// In doubt a group is another one: a double can be left, but nobody can unread a message.
    private static func isSame(
        _ traces: ImportTraces, among members: Int, _ program: Program, _ scope: String?
    ) -> Bool {
        if traces.ownMessages > 0, traces.foreignMessages == 0 { return true }
        let hasMostMembers = traces.members > members / 2
        // Every export of a chat of WhatsApp has its beginning. Others may cover later days only.
        if program == .whatsApp { return hasMostMembers && traces.foreignMessages > 0 }
        if hasMostMembers { return true }
        // Only Mattermost's keys are names, which two servers may share.
        return scope == nil && traces.foreignMessages == 0
            && (program != .mattermost || traces.members > 0 || members == 0)
    }
}
