package import ChatModel
package import FanOut

/// When an input arrives and how its socket stands, as the gateway sees both.
package struct SessionMoment: Equatable, Sendable {
    /// A clock that never goes back, in milliseconds: deadlines.
    package var nowMs: Milliseconds
    /// Milliseconds since 1970: what clients see, and the end of tokens.
    package var wallMs: Milliseconds
    /// Bytes written to the socket that the system has not taken yet.
    package var unsentBytes: Int
    /// When the system last took bytes, by the clock of `nowMs`; `nowMs` when nothing is unsent.
    package var progressMs: Milliseconds
    /// With a frame of marks: the end of their ``MarkWindow``. Without one they wait by themselves.
    package var marksDueMs: Milliseconds?
    /// The socket is to get nothing that can wait: it has a backlog, and memory is short.
    package var isSqueezed: Bool = false

    package init(
        nowMs: Milliseconds, wallMs: Milliseconds, unsentBytes: Int, progressMs: Milliseconds
    ) {
        self.nowMs = nowMs
        self.wallMs = wallMs
        self.unsentBytes = unsentBytes
        self.progressMs = progressMs
    }
}

/// Names an outstanding question of a session. Never reused by that session.
package struct QuestionToken: Hashable, Sendable {
    /// The question's number.
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// The session counts its tokens itself, so a multiplication spreads them well enough.
    package func _rawHashValue(seed: Int) -> Int {
        Int(((rawValue ^ UInt64(truncatingIfNeeded: seed)) &* 0x9E37_79B9_7F4A_7C15) >> 32)
    }
}

/// What a session wants done, in this order.
///
/// A session returns its actions and does not write through a callback, because a write can close
/// the socket and so re-enter the session.
package enum SessionAction: Sendable {
    /// Encodes a frame for this socket alone; `id` is the request's, repeated in the answer.
    case send(ServerFrame, id: String?)
    /// Writes the event's shared encoding; it has ``EventBody/frames``.
    case sendShared(SharedEvent)
    /// Asks the node; the answer comes back to ``SessionMachine/answered(_:_:at:)``.
    case ask(SessionQuestion, QuestionToken)
    /// Tells the node; there is no answer.
    case tell(SessionNotice)
    /// Closes the socket after what was sent; the `closing` frame went before. Nothing follows.
    case close(CloseCode, waitMs: Milliseconds)
}

/// What a session tells its node without waiting for an answer.
package enum SessionNotice: Equatable, Sendable {
    /// Starts delivery of the user's events. Events published before the answer to any later
    /// question are delivered too, so nothing falls between. If the node has no room, the socket
    /// gets ``EventBody/closed(_:)``.
    case attach(Identity)
    /// The socket is gone; `isClean` after a close handshake.
    case detach(isClean: Bool)
    /// A sign of life; `isActive` false shows AWAY.
    case refreshPresence(isActive: Bool)
    case typing(ConversationID, Identity, thread: EntrySequence? = nil)
    case unwatch(conversations: [ConversationID], users: [UserID])
    /// The client has missed what changed in names and pictures since a time.
    case missesProfiles(since: Milliseconds, Identity)
}

/// A client's frame that the codec could not turn into a ``ClientFrame``.
package enum MalformedFrame: Equatable, Sendable {
    /// It is an object of the schema, but a field is wrong: answered with an error.
    case invalid(id: String?, ServiceError)
    /// It is not of the protocol at all (no object, wrong kind of frame): closed with 4503.
    case unreadable
    /// It is longer than ``Limits/frameBytes``: closed with 4506.
    case tooLarge
}
