import ChatEngine
package import ChatModel
package import NodeCore
import Routing
package import Session
import WireProtocol

/// A user's conversations. One that the asker may not see is not found.
package final class Conversations: Feature {
    private let shards: Shards

    package init(shards: Shards) {
        self.shards = shards
    }

    /// Handles the calls that read conversations, and those about the asker's own place in them.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(ConversationCalls.listConversations) { call, queries in
            let (haveLeft, cursor, limit) = call.input
            return try queries.list.conversations(
                of: call.user, cursor: cursor, limit: limit, haveLeft: haveLeft)
        }
        routes.table.on(ConversationCalls.getConversation, reading: .conversation) { [self] in
            conversation($0.input, for: $0.identity, answer: $1)
        }
        routes.read(ConversationCalls.listMembers, scope: { .of($0.0) }) { call, queries in
            let (id, cursor, limit) = call.input
            return try queries.members(of: id, asker: call.user, cursor: cursor, limit: limit).or(
                .noConversation)
        }
        routes.read(ConversationCalls.listMarks, scope: { .of($0.0) }) { call, queries in
            let (id, cursor, limit) = call.input
            return try queries.marks(of: id, asker: call.user, cursor: cursor, limit: limit).or(
                .noConversation)
        }
        routes.read(PageCalls.listReactions, scope: { .of($0.0) }) { call, queries in
            let (id, seq, part) = call.input
            return try queries.reactors(
                to: seq, in: id, asker: call.user, cursor: part.cursor, limit: part.limit
            ).or(ServiceError(.notFound, "no such message"))
        }
        routes.plan(ConversationCalls.updateMine, setOwn)
        routes.plan(ConversationCalls.deleteConversation, onlyPeople: true, delete)
        addPageRoutes(to: &routes.table)
    }

    private func addPageRoutes(to routes: inout Routes) {
        routes.on(PageCalls.listEntries, reading: .conversation) { [self] call, answer in
            let (id, (anchor, limit), filter) = call.input
            let (asker, answer) = (call.identity, fitting(answer, anchor))
            page(id, part: .filtered(filter, anchor), limit: limit, for: asker, answer: answer)
        }
        routes.on(PageCalls.listUnreadThreads, reading: .conversation) { [self] call, answer in
            page(
                call.input, part: .unreadThreads, limit: Limits().pageDefault, for: call.identity,
                answer: fitting(answer, .newest))
        }
        routes.on(PageCalls.listThreads, reading: .conversation) { [self] call, answer in
            let (id, (before, limit), areFollowed) = call.input
            page(
                id, part: .threads(before: before, areFollowed: areFollowed), limit: limit,
                for: call.identity, answer: answer)
        }
        routes.on(PageCalls.listReplies, reading: .conversation) { [self] call, answer in
            let (id, seq, (anchor, limit)) = call.input
            page(
                id, part: .thread(seq, anchor), limit: limit, for: call.identity,
                answer: fitting(answer, anchor))
        }
        routes.on(PageCalls.listMentions, reading: .conversation) { [self] call, answer in
            let (id, (given, areUnread), limit) = call.input
            let anchor = given == .newest ? nil : given
            page(
                id, part: .mentions(anchor, areUnread: areUnread), limit: limit, for: call.identity,
                answer: fitting(answer, anchor ?? .after(0)))
        }
    }

    /// Cuts a page that is too large for an answer. It keeps the entries at `anchor`.
    private func fitting(_ answer: @escaping Answer<PageView>, _ anchor: PageAnchor) -> Answer<
        PageView
    > {
        { answer($0.map { $0.cut(toBytes: Limits.pageBytesMax, anchor: anchor) }) }
    }

    private func setOwn(_ call: Call<(ConversationID, OwnSettings)>, _ queries: Queries) throws
        -> Plan<(ConversationID, OwnSettings)>
    {
        let ((conversation, change), user) = (call.input, call.user)
        // Apply would refuse the draft too, but by then its text would be in the log.
        if change.draft?.isEmpty == false, try queries.encryption.isEncrypted(conversation) {
            let isMember = try queries.isMember(user, of: conversation)
            throw isMember ? ServiceError.onlyEncrypted : ServiceError.noConversation
        }
        return .change([.setOwn(conversation, user, change)]) {
            (conversation, try $0.ownSettings(of: user, in: conversation) ?? OwnSettings())
        }
    }

    /// A repeat is answered as the first request was.
    private func delete(_ call: Call<ConversationID>, _ queries: Queries) throws -> Plan<Void> {
        let (id, user) = (call.input, call.user)
        let view = try queries.conversation(id, asker: user).or(.noConversation)
        if view.state.isDeleted { return .answer(()) }
        if view.kind == .direct {
            let peer = try view.members.first { $0.user != user }.flatMap {
                try queries.user($0.user)
            }
            guard peer?.isDeleted == true else {
                throw ServiceError(
                    .permissionDenied,
                    "a direct conversation is deleted only once the other account is; archive it")
            }
        }
        return .change([.delete(id, by: user)])
    }

    /// One conversation of the asker.
    package func conversation(
        _ id: ConversationID, for identity: Identity, answer: @escaping Answer<ConversationView>
    ) {
        shards.read(.slots([id.slot]), by: identity, answer) { queries in
            guard let view = try queries.conversation(id, asker: identity.user) else {
                throw ServiceError.noConversation
            }
            return view
        }
    }

    /// Entries of a conversation of the asker.
    package func page(
        _ id: ConversationID, _ anchor: PageAnchor, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>
    ) {
        shards.read(.slots([id.slot]), by: identity, answer) { queries in
            let page = try queries.page(
                of: id, asker: identity.user, anchor: anchor, limit: limit)
            guard let page else { throw ServiceError.noConversation }
            return page
        }
    }

    /// Some of the entries of a conversation of the asker.
    package func page(
        _ id: ConversationID, part: PagePart, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>
    ) {
        shards.read(.slots([id.slot]), by: identity, answer) { queries in
            let asker = identity.user
            let page: PageView? =
                switch part {
                case .filtered(let filter, let anchor):
                    try queries.page(
                        of: id, asker: asker, anchor: anchor, limit: limit, filter: filter)
                case .thread(let seq, let anchor):
                    try queries.threads.thread(
                        seq, in: id, asker: asker, anchor: anchor, limit: limit)
                case .unreadThreads: try queries.threads.unreadThreads(in: id, asker: asker)
                case .threads(let before, let areFollowed):
                    try queries.threads.list(
                        in: id, asker: asker, before: before, limit: limit, areFollowed: areFollowed
                    )
                case .mentions(let anchor, let areUnread):
                    try queries.mentions.mentions(
                        in: id, asker: asker, anchor: anchor, limit: limit, areUnread: areUnread)
                }
            guard let page else { throw ServiceError.noConversation }
            return page
        }
    }
}
