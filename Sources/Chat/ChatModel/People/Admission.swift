package import Bytes

/// A way into a group that a user takes by themselves.
package struct Admission: Equatable, PortableRecord {
    /// What lets them in.
    package enum Ground: Equatable, Sendable {
        case openGroup
        /// The link of an admin of the group; nil: one made with the operator's token.
        case invitation(by: UserID?)
    }

    package var conversation: ConversationID
    /// Checked when they join.
    package var ground: Ground

    package init(_ conversation: ConversationID, _ ground: Ground) {
        self.conversation = conversation
        self.ground = ground
    }

    package static var blank: Self { Self(.zero, .openGroup) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("conversation", &conversation)
        var maker: UserID?? =
            if case .invitation(let maker) = ground { .some(maker) } else { .none }
        try coder.field("ground", &maker) { ($0 == nil ? "openGroup" : "invitation").asWord }
        coder.show(["maker": maker ?? nil])
        ground = maker.map(Ground.invitation) ?? .openGroup
    }
}
