package import ChatModel

/// What a connection tells its owner, in order.
package enum ClientEvent: Equatable, Sendable {
    /// Let in: `changed` frames follow as events, and the outbox is being repeated.
    case connected(user: UserID, epoch: UInt64)
    /// The socket is gone; the connection comes back by itself.
    case disconnected(reason: String)
    /// The connection will not come back by itself.
    case stopped(ServiceError)
    /// The token has expired: set a new one and the connection goes on.
    case tokenExpired
    /// The server was restored from a backup: what was known of entries is void.
    case epochChanged(UInt64)
    /// A conversation changed while the client was away.
    case changed(ChangedView)
    /// An entry, once each and in seq order within a conversation.
    case entry(Entry)
    /// An own message stands; its `entry` may not come on this socket.
    case sent(Sent, MessageRequest)
    /// A member's marks moved.
    case mark(ConversationID, MarkView)
    /// A member types.
    case typing(ConversationID, UserID, thread: EntrySequence? = nil)
    /// Someone came, went or is away.
    case presence(PresenceView)
}

/// How a connection behaves.
package struct ClientOptions: Equatable, Sendable {
    /// True: binary frames.
    package var isBinary = false
    /// The ceiling of the first wait before coming back.
    package var backoffBase = Duration.milliseconds(250)
    /// The ceiling of every wait.
    package var backoffCap = Duration.seconds(20)
    /// From the first packet to `ready`.
    package var connectTimeout = Duration.seconds(15)
    /// The time in which a node must let the client in, or answer a ping while a change waits,
    /// before the client tries the next. With nil, only `connectTimeout` and heartbeats count.
    package var patience: Duration?
    /// True: entries that were missed are pulled in all conversations, not only in followed ones.
    package var followsAll = false
    /// Most bytes of a server's message.
    package var messageBytesMax = 16 << 20
    /// Most conversations named in a resume.
    package var haveMax = 200

    /// The defaults.
    package init() {}
}

extension ServiceError {
    static let clientClosed = ServiceError(.unavailable, "the client was closed")
    static let tokenExpired = ServiceError(.unauthenticated, "the token has expired")
    static let notConnected = ServiceError(.unavailable, "not connected", retryAfterMs: 0)
    static let connectionLost = ServiceError(
        .unavailable, "the connection was lost", retryAfterMs: 0)
    /// For a call that a client without encryption cannot carry out.
    package static let needsEncryption = ServiceError(
        .invalidArgument, "this needs a client that signed in with a store for `encryption`")
}
