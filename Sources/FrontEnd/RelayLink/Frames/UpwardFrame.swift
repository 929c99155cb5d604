package import Bytes
package import ChatModel

/// What a relay says to its node. It names a socket and never a user: the node knows whose it is.
///
/// Overview: docs/formats/between-nodes.md.
package struct UpwardFrame: Equatable, PortableRecord {
    /// What the socket asks or tells. The first three are answered, under the frame's number.
    package enum Body: Equatable, Portable {
        /// A binary frame of the client protocol, which the node checks as it does a client's.
        case request([UInt8])
        case changes(since: FeedPosition, after: ConversationID?)
        case feedPosition
        /// Starts the delivery of the user's events to the socket.
        case attach
        case detach(isClean: Bool)
        case refreshPresence(isActive: Bool)
        case typing(ConversationID)
        case unwatch(conversations: [ConversationID], users: [UserID])
        /// The client has missed changes of names and pictures since this time.
        case missesProfiles(sinceMs: Milliseconds)

        package init(from reader: inout ByteReader) throws(DecodeError) {
            switch try reader.readByte() {
            case 1: self = try reader.read(Self.request)
            case 2:
                self = .changes(
                    since: FeedPosition(token: try reader.read()),
                    after: try reader.readOptionalID())
            case 3: self = .feedPosition
            case 4: self = .attach
            case 5: self = try reader.read(Self.detach)
            case 6: self = try reader.read(Self.refreshPresence)
            case 7: self = try reader.read(Self.typing)
            case 8: self = try reader.read(Self.unwatch)
            case 9: self = try reader.read(Self.missesProfiles)
            default: throw reader.unknown("kind of frame")
            }
        }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .request(let bytes): writer.write(kind: 1, bytes)
            case .changes(let position, let last): writer.write(kind: 2, position.token, last)
            case .feedPosition: writer.write(kind: 3)
            case .attach: writer.write(kind: 4)
            case .detach(let isClean): writer.write(kind: 5, isClean)
            case .refreshPresence(let isActive): writer.write(kind: 6, isActive)
            case .typing(let conversation): writer.write(kind: 7, conversation)
            case .unwatch(let conversations, let users): writer.write(kind: 8, conversations, users)
            case .missesProfiles(let sinceMs): writer.write(kind: 9, sinceMs)
            }
        }
    }

    /// Each direction counts its frames from 1.
    var number: UInt64
    var socket: UInt64
    var body: Body

    package init(number: UInt64, socket: UInt64, _ body: Body) {
        self.number = number
        self.socket = socket
        self.body = body
    }

    package static var blank: Self { Self(number: 0, socket: 0, .attach) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&number, &socket, &body)
    }
}
