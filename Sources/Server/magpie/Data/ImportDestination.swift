import ChatImport
import ChatModel
import Secrets

/// Where on the server a conversation of an export goes.
///
/// The key of a group holds the scope. Release 0.3.0 left the scope out, and gave some chats of
/// WhatsApp another key or another kind. What it made is used again if its messages or members show
/// that it is the same conversation. Using it whenever it exists would let the people of a second
/// scope read the history of the first. Texts are no evidence, because they change with edits and
/// with each correction of a reader.
struct ImportDestination {
    /// The server's key for a group.
    private(set) var key: String
    private(set) var kind: ConversationKind
    /// The group that an earlier import has made.
    private(set) var group: ConversationID?
    /// The direct conversation of an earlier import, with the keys of its two people. They may not
    /// be those of today's reading.
    private(set) var direct: (id: ConversationID, pair: [String])?
    private var messagePrefix: String

    /// `first` are the conversation's first messages.
    init(
        of source: Conversation, from program: Program, first: [ChatImport.Message],
        accounts: ImportAccounts, server: OperatorAccess
    ) throws {
        key = accounts.groupKey(source.key)
        kind = source.isDirect ? .direct : .group
        messagePrefix = source.key
        // The accounts of its two people keep a direct conversation apart.
        if source.isDirect, source.earlier == nil { return }
        let current = ImportTraces.Question(key: key, peer: nil, members: [], messages: [])
        if let traces = try server.traces(current) {
            (kind, group) = (.group, traces.conversation)
            return
        }
        let earlierKey = source.earlier?.key ?? source.key
        // An account that --as names may be in the groups of several scopes, so it shows nothing.
        let members = source.members.filter { !accounts.isNamed($0) }.compactMap {
            accounts[$0]?.id
        }
        func messages(under prefix: String) -> [Author] {
            first.prefix(ImportChange.messagesMax).compactMap { message in
                accounts[message.author].map {
                    Author(user: $0.id, cid: Self.cid(prefix, message.key))
                }
            }
        }
        var question = ImportTraces.Question(
            key: earlierKey, peer: nil, members: Array(members.prefix(Limits().membersPerCall)),
            messages: messages(under: earlierKey))
        if let traces = try server.traces(question),
            Self.isSame(traces, among: question.members.count, program, accounts.scope)
        {
            (key, kind, messagePrefix) = (earlierKey, .group, earlierKey)
            group = traces.conversation
            return
        }
        var pairs = [(earlierKey, source.earlier?.pair ?? [])]
        // Two authors of WhatsApp pass for a private chat until a notice shows a group.
        if program == .whatsApp, !source.isDirect { pairs.append((source.key, source.members)) }
        for (prefix, pair) in pairs where pair.count == 2 {
            (question.key, question.peer) = (accounts.scoped(pair[0]), accounts.scoped(pair[1]))
            question.messages = messages(under: prefix)
            guard let traces = try server.traces(question), traces.ownMessages > 0 else { continue }
            (direct, messagePrefix) = ((traces.conversation, pair), prefix)
            return
        }
    }

    /// What stands for a message of the export here.
    func cid(_ key: String) -> ClientMessageID { Self.cid(messagePrefix, key) }

    static func cid(_ prefix: String, _ key: String) -> ClientMessageID {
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
