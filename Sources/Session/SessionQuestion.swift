package import ChatModel
package import FanOut

/// A call of ``NodePort`` as a value, so that ``SessionMachine`` stays pure and tests can compare
/// its output. The methods remain because HTTP routes need their typed answers.
package enum SessionQuestion: Equatable, Sendable {
    case authenticate(AuthProof)
    case changes(since: FeedPosition, after: ConversationID?, Identity)
    case feedPosition
    case page(ConversationID, PageAnchor, limit: Int, Identity)
    case search(SearchQuery, Identity)
    case submit(ChangeRequest, Identity)
    case watch(conversations: [ConversationID], users: [UserID], Identity)
}

/// What the node answered a ``SessionQuestion``.
package enum SessionAnswer: Equatable, Sendable {
    case identity(Identity)
    case changes(FeedChanges)
    case feedPosition(FeedPosition)
    case page(PageView)
    case results(SearchView)
    case result(CommandResult)
    case presence([PresenceView])
    case failure(ServiceError)
}

extension NodePort {
    /// Calls `answer` exactly once, on a thread of the node and never inline.
    package func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        switch question {
        case .authenticate(let proof):
            authenticate(proof, reading: nil) { answer($0.wrapped(SessionAnswer.identity)) }
        case .changes(let position, let last, let identity):
            changes(since: position, after: last, for: identity) {
                answer($0.wrapped(SessionAnswer.changes))
            }
        case .feedPosition: feedPosition { answer($0.wrapped(SessionAnswer.feedPosition)) }
        case .page(let conversation, let anchor, let limit, let identity):
            page(conversation, anchor, limit: limit, for: identity) {
                answer($0.wrapped(SessionAnswer.page))
            }
        case .search(let query, let identity):
            search(query, for: identity) { answer($0.wrapped(SessionAnswer.results)) }
        case .submit(let change, let identity):
            submit(change, by: identity) { answer($0.wrapped(SessionAnswer.result)) }
        case .watch(let conversations, let users, let identity):
            watch(endpoint, conversations: conversations, users: users, for: identity) {
                answer($0.wrapped(SessionAnswer.presence))
            }
        }
    }
}

extension Result where Failure == ServiceError {
    fileprivate func wrapped(_ wrap: (Success) -> SessionAnswer) -> SessionAnswer {
        switch self {
        case .success(let value): wrap(value)
        case .failure(let error): .failure(error)
        }
    }
}
