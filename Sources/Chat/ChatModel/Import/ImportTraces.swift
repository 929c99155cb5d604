package import Bytes

/// What a conversation on the server has in common with one of an export.
package struct ImportTraces: Equatable, PortableRecord {
    /// Where to look, and what for.
    package struct Question: Equatable, PortableRecord {
        /// The key of a group, or of one person of a direct conversation.
        package var key: String
        /// The key of the other person.
        package var peer: String?
        /// Of the export's conversation.
        package var members: [UserID]
        /// Of the export's conversation.
        package var messages: [Author]

        package init(key: String, peer: String?, members: [UserID], messages: [Author]) {
            (self.key, self.peer, self.members, self.messages) = (key, peer, members, messages)
        }

        package static var blank: Self { Self(key: "", peer: nil, members: [], messages: []) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&key, &peer, &members)
            try coder.field(&messages, as: .list(max: ImportChange.messagesMax))
        }
    }

    /// The one on the server.
    package var conversation: ConversationID
    /// How many of the members are or were in it.
    package var members = 0
    /// How many of the messages came into it, from the same account or to expire since.
    package var ownMessages = 0
    /// How many came into it from another account.
    package var foreignMessages = 0

    package init(conversation: ConversationID) { self.conversation = conversation }

    package static var blank: Self { Self(conversation: .zero) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&conversation, &members)
        try coder.fields(&ownMessages, &foreignMessages)
    }
}
