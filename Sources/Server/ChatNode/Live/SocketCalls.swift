import ChatModel
import FanOut
import NodeCore
import NodeFeatures
import Session

/// Hands each question and notice of a socket to the feature that answers it.
final class SocketCalls: SocketPort {
    var facts: NodeFacts { rules.facts }
    let links: any MediaLinks
    private let rules: RulesInForce
    private let signIns: SignIns
    private let changes: Changes
    private let conversations: Conversations
    private let searches: Searches
    private let live: LiveSessions
    private let work: WorkShares

    init(
        rules: RulesInForce, links: any MediaLinks, signIns: SignIns, changes: Changes,
        conversations: Conversations, searches: Searches, live: LiveSessions, work: WorkShares
    ) {
        self.signIns = signIns
        self.changes = changes
        self.conversations = conversations
        self.searches = searches
        self.live = live
        self.work = work
        self.rules = rules
        self.links = links
    }

    func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        switch question {
        case .authenticate(let proof):
            signIns.authenticate(proof, reading: nil) { answer($0.wrapped(SessionAnswer.identity)) }
        case .changes(let position, let last, let identity):
            live.changes(since: position, after: last, for: identity) {
                answer($0.wrapped(SessionAnswer.changes))
            }
        case .feedPosition: live.feedPosition { answer($0.wrapped(SessionAnswer.feedPosition)) }
        case .page(let conversation, let anchor, let limit, let identity):
            conversations.page(conversation, anchor, limit: limit, for: identity) {
                // No session sends more of it, and the rest would only wait for the event loop.
                let bytes = SessionLimits().tailBytes
                answer($0.wrapped { .page($0.cut(toBytes: bytes, anchor: anchor)) })
            }
        case .search(let query, let identity):
            searches.search(query, for: identity) { answer($0.wrapped(SessionAnswer.results)) }
        case .submit(let change, let identity):
            changes.submit(change, by: identity) { answer($0.wrapped(SessionAnswer.result)) }
        case .watch(let conversations, let users, let identity):
            live.watch(endpoint, conversations: conversations, users: users, for: identity) {
                answer($0.wrapped(SessionAnswer.presence))
            }
        }
    }

    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        live.tell(notice, from: endpoint)
    }

    func charge(_ user: UserID, microseconds: Int) -> Milliseconds? {
        work.charge(.user(user), microseconds)
    }
}
