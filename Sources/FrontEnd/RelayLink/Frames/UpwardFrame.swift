import Bytes
package import ChatModel

/// What a relay says to its node. It names a socket and never a user: the node knows whose it is.
///
/// Layout: docs/formats/relay-link.md.
package struct UpwardFrame: Equatable, Sendable {
    /// What the socket asks or tells. The first three are answered, under the frame's number.
    package enum Body: Equatable, Sendable {
        /// A binary frame of the client protocol, which the node checks as it does a client's.
        case request([UInt8])
        case changes(since: FeedPosition, after: ConversationID?)
        case feedPosition
        case attach
        case detach(isClean: Bool)
        case refreshPresence(isActive: Bool)
        case typing(ConversationID)
        case unwatch(conversations: [ConversationID], users: [UserID])
        case missesProfiles(sinceMs: Milliseconds)
    }

    let number: UInt64
    let socket: UInt64
    let body: Body

    package init(number: UInt64, socket: UInt64, _ body: Body) {
        self.number = number
        self.socket = socket
        self.body = body
    }

    /// The frame's bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        writer.write(varint: number)
        writer.write(varint: socket)
        switch body {
        case .request(let bytes):
            writer.write(UInt8(1))
            writer.write(prefixed: bytes)
        case .changes(let position, let last):
            writer.write(UInt8(2))
            writer.write(text: position.token)
            writer.write(optionalID: last)
        case .feedPosition: writer.write(UInt8(3))
        case .attach: writer.write(UInt8(4))
        case .detach(let isClean):
            writer.write(UInt8(5))
            writer.write(flag: isClean)
        case .refreshPresence(let isActive):
            writer.write(UInt8(6))
            writer.write(flag: isActive)
        case .typing(let conversation):
            writer.write(UInt8(7))
            writer.write(id: conversation)
        case .unwatch(let conversations, let users):
            writer.write(UInt8(8))
            writer.write(ids: conversations)
            writer.write(ids: users)
        case .missesProfiles(let sinceMs):
            writer.write(UInt8(9))
            writer.write(varint: sinceMs)
        }
        return writer.bytes
    }

    /// The frame of bytes from a relay; throws ``DecodeError``.
    package static func decode(_ bytes: [UInt8]) throws -> UpwardFrame {
        try ByteReader.readAll(bytes) { reader in
            UpwardFrame(
                number: try reader.readVarint(), socket: try reader.readVarint(),
                try readBody(&reader))
        }
    }

    private static func readBody(_ reader: inout ByteReader) throws -> Body {
        switch try reader.readByte() {
        case 1: .request(try reader.readPrefixedBytes())
        case 2:
            .changes(
                since: FeedPosition(token: try reader.readText()),
                after: try reader.readOptionalID())
        case 3: .feedPosition
        case 4: .attach
        case 5: .detach(isClean: try reader.readFlag())
        case 6: .refreshPresence(isActive: try reader.readFlag())
        case 7: .typing(try reader.readID())
        case 8: .unwatch(conversations: try reader.readIDs(), users: try reader.readIDs())
        case 9: .missesProfiles(sinceMs: try reader.readVarint())
        default: throw DecodeError.invalid(offset: reader.offset - 1, what: "kind of frame")
        }
    }
}
