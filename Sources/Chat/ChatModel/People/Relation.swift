import Bytes

/// What one user does about another.
package enum RelationChange: Equatable, Sendable {
    /// Asks or accepts; or withdraws, declines or ends.
    case friend(Bool)
    case block(Bool)
    /// Copies ``Account/writers`` to the pair, where messages are checked.
    case setWriters(Circle)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .friend(try reader.readFlag())
        case 2: self = .block(try reader.readFlag())
        case 3: self = .setWriters(try reader.readCase())
        default: throw .invalid(offset: reader.offset - 1, what: "relation change")
        }
    }

    func write(to writer: inout ByteWriter) {
        let bytes: [UInt8] =
            switch self {
            case .friend(let isOn): [1, isOn ? 1 : 0]
            case .block(let isOn): [2, isOn ? 1 : 0]
            case .setWriters(let circle): [3, circle.rawValue]
            }
        writer.write(raw: bytes)
    }
}

/// Where another person stands with the reader.
package enum FriendState: UInt8, Sendable {
    /// The reader has asked them.
    case asked = 1
    /// They ask the reader.
    case asking = 2
    case friends = 3
}

/// What a user may know of their relation to another: not whether they are blocked.
package struct RelationView: Equatable, Sendable {
    /// The other.
    package var user: UserID
    /// Nil if nobody has asked.
    package var state: FriendState?
    /// The reader has blocked them.
    package var isBlocked: Bool

    package init(user: UserID, state: FriendState?, isBlocked: Bool) {
        self.user = user
        self.state = state
        self.isBlocked = isBlocked
    }
}
