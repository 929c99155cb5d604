import Bytes

/// A way into a group that a user takes by themselves.
package struct Admission: Equatable, Sendable {
    /// What lets them in.
    package enum Ground: Equatable, Sendable {
        case openGroup
        /// The link of an admin of the group; nil: one made with the operator's token.
        case invitation(by: UserID?)
    }

    /// The group.
    package var conversation: ConversationID
    /// Checked when they join.
    package var ground: Ground

    package init(_ conversation: ConversationID, _ ground: Ground) {
        self.conversation = conversation
        self.ground = ground
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        conversation = try reader.readID()
        ground = try reader.readFlag() ? .invitation(by: try reader.readOptionalID()) : .openGroup
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: conversation)
        writer.write(flag: ground != .openGroup)
        if case .invitation(let maker) = ground { writer.write(optionalID: maker) }
    }
}
