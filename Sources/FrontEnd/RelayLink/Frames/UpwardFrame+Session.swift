import ChatModel
import Session
import WireProtocol

/// Questions and notices lose their identity at the relay, and get the socket's at the node.
extension UpwardFrame.Body {
    /// Nil for a change that no socket asks for.
    init?(_ question: SessionQuestion) {
        switch question {
        case .changes(let position, let last, _): self = .changes(since: position, after: last)
        case .feedPosition: self = .feedPosition
        case .authenticate(let proof): self.init(client: .auth(proof, resume: nil))
        case .page(let id, let anchor, let limit, _):
            self.init(client: .pull(id, anchor, limit: limit))
        case .search(let query, _): self.init(client: .search(query))
        case .submit(.message(let request), _): self.init(client: .message(request))
        case .submit(.mark(let mark), _): self.init(client: .mark([mark]))
        case .submit: return nil
        case .watch(let conversations, let users, _):
            self.init(client: .watch(conversations: conversations, users: users))
        }
    }

    private init(client body: ClientFrameBody) {
        self = .request(ClientFrameEncoder.encode(ClientFrame(id: nil, body: body), .binary))
    }

    init(_ notice: SessionNotice) {
        switch notice {
        case .attach: self = .attach
        case .detach(let isClean): self = .detach(isClean: isClean)
        case .refreshPresence(let isActive): self = .refreshPresence(isActive: isActive)
        case .typing(let conversation, _, nil): self = .typing(conversation)
        // A node of 0.5.0 refuses this request, where a new kind of frame would end its link.
        case .typing(let conversation, _, let thread):
            self.init(client: .typing(conversation, thread: thread))
        case .unwatch(let conversations, let users):
            self = .unwatch(conversations: conversations, users: users)
        case .missesProfiles(let sinceMs, _): self = .missesProfiles(sinceMs: sinceMs)
        }
    }

    /// A socket without an identity may only prove one. Throws what the relay is to be answered.
    func question(of identity: Identity?, _ request: ClientFrameBody?) throws(ServiceError)
        -> SessionQuestion
    {
        guard let identity else {
            guard case .auth(let proof, _) = request else { throw .socketEnded }
            return .authenticate(proof)
        }
        switch (self, request) {
        case (.changes(let position, let last), _):
            return .changes(since: position, after: last, identity)
        case (.feedPosition, _): return .feedPosition
        case (_, .pull(let id, let anchor, let limit?)):
            return .page(id, anchor, limit: limit, identity)
        case (_, .search(let query)): return .search(query, identity)
        case (_, .message(let request)): return .submit(.message(request), identity)
        case (_, .mark(let marks)) where marks.count == 1: return .submit(.mark(marks[0]), identity)
        case (_, .watch(let conversations, let users)):
            return .watch(conversations: conversations, users: users, identity)
        default: throw .notOfSockets
        }
    }

    /// Nil unless it is a request.
    func clientBody(_ limits: Limits) throws(ServiceError) -> ClientFrameBody? {
        guard case .request(let bytes) = self else { return nil }
        do { return try ClientFrameDecoder.decode(bytes, .binary, limits).body } catch {
            throw error.error
        }
    }

    /// Nil for a question.
    func notice(of identity: Identity) -> SessionNotice? {
        switch self {
        case .request, .changes, .feedPosition: nil
        case .attach: .attach(identity)
        case .detach(let isClean): .detach(isClean: isClean)
        case .refreshPresence(let isActive): .refreshPresence(isActive: isActive)
        case .typing(let conversation): .typing(conversation, identity)
        case .unwatch(let conversations, let users):
            .unwatch(conversations: conversations, users: users)
        case .missesProfiles(let sinceMs): .missesProfiles(since: sinceMs, identity)
        }
    }
}

extension ServiceError {
    static let notOfSockets = ServiceError(.invalidArgument, "a socket cannot ask for this")
    static let socketEnded = ServiceError(
        .unavailable, "this socket has ended: connect again", reason: "socket_ended",
        retryAfterMs: 1_000)
    static let linkIsFull = ServiceError(
        .unavailable, "the relay's link to its server is full; try again", retryAfterMs: 1_000)
}
