internal import ChatModel
internal import SwiftProtobuf

/// An enumeration whose cases have the same numbers in the model and in the schema.
protocol WireEnum: RawRepresentable<UInt8> {
    associatedtype Wire: SwiftProtobuf.Enum
}

extension WireEnum {
    var wire: Wire { Wire(rawValue: Int(rawValue)) ?? Wire() }

    /// Nil for UNSPECIFIED and for what only a newer peer knows.
    init?(_ wire: Wire) {
        guard let number = UInt8(exactly: wire.rawValue) else { return nil }
        self.init(rawValue: number)
    }
}

extension ConversationKind: WireEnum {
    typealias Wire = WireConversationKind.Value
}

extension Role: WireEnum {
    typealias Wire = WireRole.Value
}

extension MembershipChange: WireEnum {
    typealias Wire = WireMembershipChange.Value
}

extension PresenceState: WireEnum {
    typealias Wire = WirePresenceState.Value
}

extension Circle: WireEnum {
    typealias Wire = WireCircle.Value
}

extension FriendState: WireEnum {
    typealias Wire = WireFriendState.Value
}
