package import ChatModel
package import FanOut
package import Session

/// The questions that only sockets ask, with typed answers for tests.
extension SocketPort {
    /// Asks ``SessionQuestion/changes(since:after:_:)``.
    package func changes(
        since position: FeedPosition, after last: ConversationID?, for identity: Identity,
        answer: @escaping Answer<FeedChanges>
    ) {
        ask(.changes(since: position, after: last, identity), from: nil, answer) {
            if case .changes(let changes) = $0 { changes } else { nil }
        }
    }

    /// Asks ``SessionQuestion/feedPosition``.
    package func feedPosition(answer: @escaping Answer<FeedPosition>) {
        ask(.feedPosition, from: nil, answer) {
            if case .feedPosition(let position) = $0 { position } else { nil }
        }
    }

    /// Asks ``SessionQuestion/watch(conversations:users:_:)``.
    package func watch(
        _ endpoint: SessionEndpoint, conversations: [ConversationID], users: [UserID],
        for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        ask(.watch(conversations: conversations, users: users, identity), from: endpoint, answer) {
            if case .presence(let views) = $0 { views } else { nil }
        }
    }

    private func ask<Value>(
        _ question: SessionQuestion, from endpoint: SessionEndpoint?,
        _ answer: @escaping Answer<Value>, unwrap: @escaping @Sendable (SessionAnswer) -> Value?
    ) {
        ask(question, from: endpoint ?? SessionEndpoint(loop: DeafLoop(), slot: 0)) { answered in
            if case .failure(let error) = answered { return answer(.failure(error)) }
            guard let value = unwrap(answered) else {
                preconditionFailure("\(answered) does not answer \(question)")
            }
            answer(.success(value))
        }
    }
}

/// The loop of a socket that is never attached, and so hears nothing.
private final class DeafLoop: DeliveryLoop {
    func deliver(_ batch: [Delivery]) {}
}
