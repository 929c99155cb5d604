package import ChatModel
package import Session
package import WireProtocol

/// What a handler gets: the input of its endpoint, and who asks.
package struct Call<Input: Sendable>: Sendable {
    package let input: Input
    /// Nil for a stranger, and for the operator's token.
    package let asker: Identity?
    /// Nil for a call from inside the process.
    var origin: (request: any RoutedRequest, access: API.Access)?

    /// The asker of an endpoint for users.
    package var identity: Identity {
        guard let asker else { preconditionFailure("this endpoint is only for users") }
        return asker
    }

    package var user: UserID { identity.user }

    /// See ``ServedRequest``. A call from inside the process has none.
    package var request: (any RoutedRequest)? { origin?.request }

    /// See ``SignInRequest/network``.
    package var network: String { request?.network ?? "" }

    /// Writes a line of the audit log. Only a call of several steps needs to do that by itself.
    package func note(_ line: AuditLine?, refusal: ServiceError? = nil) {
        guard let line, let origin else { return }
        origin.request.note(line, by: asker, for: origin.access, refusal: refusal)
    }
}

/// The rows that the check of a user's token brings up to date, so that the handler's read needs
/// no barrier of its own. A malformed request confirms only the user's rows, and is refused later.
package struct ReadBarrier: Sendable {
    package let scope: @Sendable (any ServedRequest) -> ReadScope

    package static let own = ReadBarrier { _ in .slots([]) }
    package static let all = ReadBarrier { _ in .all }
    /// Those of the conversation in the path.
    package static let conversation = of(InPath.conversation) { .slots([$0.slot]) }

    /// Those that follow from a part of the path or the query.
    package static func of<Value>(
        _ part: RequestCodec<Value>, _ scope: @escaping @Sendable (Value) -> ReadScope
    ) -> ReadBarrier {
        ReadBarrier { (try? part.decode($0, [])).map(scope) ?? .slots([]) }
    }
}
