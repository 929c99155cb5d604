import ChatModel
import ChatNode
import NodeFeatures
import Routing
import Session
import WireProtocol

/// All entries of a conversation.
struct WholeLog {
    let room: Town.Room
    let entries: [Entry]

    /// True when the log says that a user belongs to the room in the end.
    func hasMember(_ user: UserID) -> Bool {
        var isMember = room.founders.contains(user)
        for entry in entries {
            if case .membership(user, let change, _) = entry.body {
                isMember = change == .joined || (isMember && change == .role)
            }
        }
        return isMember
    }
}

/// One user's reads from one node. Each goes on page by page until it has everything.
struct WholeReads {
    typealias Done<Value> = @Sendable (Value) -> Void

    let world: SimulatedWorld
    let member: SimulatedMember
    let identity: Identity

    func entries(
        of room: ConversationID, after known: [Entry] = [], done: @escaping Done<[Entry]>
    ) {
        let anchor = PageAnchor.after(known.last?.seq ?? 0)
        retry { node, answer in
            node.conversations.page(room, anchor, limit: 200, for: identity, answer: answer)
        } done: { (page: PageView) in
            let all = known + page.entries
            guard page.hasMoreAfter, !page.entries.isEmpty else { return done(all) }
            entries(of: room, after: all, done: done)
        }
    }

    func page(_ part: PagePart, of room: ConversationID, done: @escaping Done<PageView>) {
        retry(
            { $0.conversations.page(room, part: part, limit: 200, for: identity, answer: $1) },
            done: done)
    }

    func keyEpochs(
        of room: ConversationID, after known: [KeyEpoch] = [], done: @escaping Done<[KeyEpoch]>
    ) {
        let after = known.last.flatMap { KeyEpochRecord($0.record)?.number } ?? 0
        retry { node, answer in
            node.routes.call(
                EncryptionCalls.listKeyEpochs, (room, UInt64(after)), by: identity, answer: answer)
        } done: { (page: KeyEpochPage) in
            let all = known + page.keyEpochs
            if page.hasMore { keyEpochs(of: room, after: all, done: done) } else { done(all) }
        }
    }

    /// The list of changes, as a new device reads it.
    func feed(
        after last: ConversationID? = nil, known: [ChangedView] = [],
        done: @escaping Done<[ChangedView]>
    ) {
        retry { node, answer in
            node.ports.sockets.changes(since: .start, after: last, for: identity, answer: answer)
        } done: { (changes: FeedChanges) in
            if changes.isPartial {
                world.notePartial("the list of changes", from: member, isHealed: true)
                return world.later(ms: 300) { feed(done: done) }
            }
            let all = known + changes.changed
            if changes.isComplete { return done(all) }
            feed(after: changes.last, known: all, done: done)
        }
    }

    func presence(of users: [UserID], done: @escaping Done<[PresenceView]>) {
        retry(
            { $0.routes.call(ProfileCalls.getPresence, users, by: identity, answer: $1) },
            done: done)
    }

    /// An answer that admits to missing hits starts the search again.
    func search(_ text: String, _ start: SearchPaging, done: @escaping Done<[Entry]>) {
        @Sendable func next(_ paging: SearchPaging, cursor: String?, after known: [Entry]) {
            let query = SearchQuery(
                text: text, conversation: paging.question.conversation,
                limit: paging.question.limit, cursor: cursor)
            let asked = world.searches.asks()
            world.call(member) { node, answer in
                node.searches.search(query, for: identity, answer: answer)
            } done: { (outcome: SimulatedWorld.Outcome<SearchView>) in
                if let view = outcome.value { checkFlags(view) }
                guard case .answer(.success(let view)) = outcome, !view.isIndexing, !view.isPartial
                else { return world.later(ms: 300) { search(text, start, done: done) } }
                var paging = paging
                let observer = "\(identity.user) at node \(member.number)"
                world.searches.answered(view, &paging, asked, by: observer)
                let all = known + view.hits.map(\.entry)
                guard let cursor = view.cursor else { return done(all) }
                next(paging, cursor: cursor, after: all)
            }
        }
        next(start, cursor: nil, after: [])
    }

    /// The first page of hits, of conversations that the search checker does not know.
    func hits(of query: SearchQuery, done: @escaping Done<[Entry]>) {
        retry { node, answer in
            node.searches.search(query, for: identity, answer: answer)
        } done: { (view: SearchView) in
            checkFlags(view)
            guard view.isIndexing || view.isPartial else { return done(view.hits.map(\.entry)) }
            world.later(ms: 300) { hits(of: query, done: done) }
        }
    }

    private func checkFlags(_ view: SearchView) {
        guard view.isPartial, !view.isIndexing, !world.options.hasLearners else { return }
        world.notePartial("a search", from: member, isHealed: true)
    }

    private func retry<Value: Sendable>(
        _ body: @escaping @Sendable (ChatNode, @escaping Answer<Value>) -> Void,
        done: @escaping Done<Value>
    ) {
        world.call(member, body) { outcome in
            if case .answer(.success(let value)) = outcome { return done(value) }
            world.later(ms: 300) { retry(body, done: done) }
        }
    }
}
