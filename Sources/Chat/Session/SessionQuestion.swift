package import ChatModel

/// Everything that a session asks a ``SocketPort``. Questions are values, so ``SessionMachine``
/// stays pure and tests can compare its output.
package enum SessionQuestion: Equatable, Sendable {
    case authenticate(AuthProof)
    /// The next conversations that changed above a position. The answer is at least as new as every
    /// event that the asker's sessions have got; `unauthenticated` if the device was signed out.
    case changes(since: FeedPosition, after: ConversationID?, Identity)
    /// How far events were handed to the event loops before this answer. It reads no rows.
    case feedPosition
    case page(ConversationID, PageAnchor, limit: Int, Identity)
    indirect case search(SearchQuery, Identity)
    case submit(ChangeRequest, Identity)
    /// Asks for ephemeral events of these conversations and users; answers one presence each.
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

    /// Whether it answers a change that has made a new entry, which the asker's socket hears too.
    package var precedesEvent: Bool {
        if case .result(.sent(let sent)) = self { !sent.isDuplicate } else { false }
    }
}

extension Result where Failure == ServiceError {
    /// This result as the answer to a ``SessionQuestion``.
    @specialized(where Success == CommandResult)
    package func wrapped(_ wrap: (Success) -> SessionAnswer) -> SessionAnswer {
        switch self {
        case .success(let value): wrap(value)
        case .failure(let error): .failure(error)
        }
    }
}
