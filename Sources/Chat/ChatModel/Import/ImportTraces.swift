import Bytes

/// What a conversation on the server has in common with one of an export.
package struct ImportTraces: Equatable, Sendable {
    /// Where to look, and what for.
    package struct Question: Equatable, Sendable {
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

        init(from reader: inout ByteReader) throws(DecodeError) {
            self.init(
                key: try reader.readText(), peer: try reader.readOptionalText(),
                members: try reader.readIDs(), messages: [])
            for _ in 0..<(try reader.readCount(max: ImportChange.messagesMax)) {
                messages.append(Author(user: try reader.readID(), cid: try reader.readID()))
            }
        }

        func write(to writer: inout ByteWriter) {
            writer.write(text: key)
            writer.write(optionalText: peer)
            writer.write(ids: members)
            writer.write(varint: UInt64(messages.count))
            for message in messages {
                writer.write(id: message.user)
                writer.write(id: message.cid)
            }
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

    init(from reader: inout ByteReader) throws(DecodeError) {
        conversation = try reader.readID()
        members = try reader.readCount()
        ownMessages = try reader.readCount()
        foreignMessages = try reader.readCount()
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: conversation)
        for count in [members, ownMessages, foreignMessages] { writer.write(varint: UInt64(count)) }
    }
}
