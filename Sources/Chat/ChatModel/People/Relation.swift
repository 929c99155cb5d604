package import Bytes

/// What one user does about another.
package enum RelationChange: Equatable, Portable {
    /// Asks or accepts; or withdraws, declines or ends.
    case friend(Bool)
    case block(Bool)
    /// Copies ``Account/writers`` to the pair, where messages are checked.
    case setWriters(Circle)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.friend)
        case 2: self = try reader.read(Self.block)
        case 3: self = try reader.read(Self.setWriters)
        default: throw reader.unknown("relation change")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .friend(let isOn): writer.write(kind: 1, isOn)
        case .block(let isOn): writer.write(kind: 2, isOn)
        case .setWriters(let circle): writer.write(kind: 3, circle)
        }
    }
}

/// Where another person stands with the reader.
package enum FriendState: UInt8, PortableCase {
    /// The reader has asked them.
    case asked = 1
    /// They ask the reader.
    case asking = 2
    case friends = 3
}

/// What a user may know of their relation to another: not whether they are blocked.
package struct RelationView: Equatable, PortableRecord {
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

    package static var blank: Self { Self(user: .zero, state: nil, isBlocked: false) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &state, &isBlocked)
    }
}
