package import ChatModel
public import Synchronization

/// Something that happened, as every receiver of this node shares it.
///
/// The body is immutable. Its encodings are made once, by whoever needs one first, and are then
/// shared by reference; the hub does not know what they are, so that it needs no networking.
@usableFromInline
package final class SharedEvent: Sendable {
    /// What happened.
    package let body: EventBody
    /// How many ``EventBody/frames`` it has.
    package let frameCount: Int
    @usableFromInline let encodings: Mutex<((any Sendable)?, (any Sendable)?)> = Mutex((nil, nil))

    /// An event that nobody has encoded yet.
    package init(_ body: EventBody) {
        self.body = body
        frameCount = body.frameCount
    }

    /// The encoding number `index`, made by `make` when nobody made it before.
    ///
    /// `make` runs under the event's lock, so that two loops never do the same work twice; it must
    /// not ask for another encoding of the same event. A receiver that asks with another type than
    /// the first one gets its own, unshared value. Ask once per delivery, not once per socket.
    ///
    /// - Parameter index: 0 or 1, by agreement of the gateways (JSON, binary).
    @inlinable package func encoding<Encoded: Sendable>(_ index: Int, make: () -> Encoded)
        -> Encoded
    {
        precondition(index == 0 || index == 1, "an event has two encodings")
        return encodings.withLock { both in
            if let made = index == 0 ? both.0 : both.1 { return made as? Encoded ?? make() }
            let made = make()
            if index == 0 { both.0 = made } else { both.1 = made }
            return made
        }
    }
}

/// The kinds of events and what they carry.
package enum EventBody: Equatable, Sendable {
    /// A frame for the client: `entry`, `mark`, `typing`, `signal`, `presence`, `user`, or a `gap`
    /// when too many entries came at once to deliver each.
    case frame(ServerFrame)
    /// A *run*: marks of a group's members, never none. Each is a `mark` frame, and they may wait.
    case marks(ConversationID, [MarkView])
    /// A member of a group is typing: a `typing` frame that may wait.
    case typingInGroup(ConversationID, UserID, thread: EntrySequence? = nil)
    /// The user's list has heard of a conversation. No frame: the socket may know of it already.
    case listed(ConversationID, head: EntrySequence)
    /// Events for this socket may have been lost.
    case missed
    /// A device was signed out for good.
    case deviceRevoked(DeviceID)
    /// An account was closed.
    case accountDisabled(UserID)
    /// The node lets go of this socket: it hears nothing more, and its session says why.
    case closed(CloseCode)

    /// The frames that carry the event; none for those that only the session reads.
    package var frames: [ServerFrame] {
        switch self {
        case .frame(let frame): [frame]
        case .marks(let conversation, let marks): marks.map { .mark(conversation, $0) }
        case .typingInGroup(let conversation, let user, let thread):
            [.typing(conversation, user, thread: thread)]
        case .listed, .missed, .deviceRevoked, .accountDisabled, .closed: []
        }
    }

    /// Their number, without making them.
    fileprivate var frameCount: Int {
        switch self {
        case .frame, .typingInGroup: 1
        case .marks(_, let marks): marks.count
        case .listed, .missed, .deviceRevoked, .accountDisabled, .closed: 0
        }
    }
}
