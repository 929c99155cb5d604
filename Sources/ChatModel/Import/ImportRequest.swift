import Bytes

/// What `magpie import` asks of a node. A key names something of the other program, and always
/// stands for the same account or conversation here.
///
/// Layout: docs/formats/operator-calls.md.
package enum ImportRequest: Equatable, Sendable {
    /// Finds or makes the account of an author. `account` is the user name of one that exists.
    case person(key: String, name: String, wish: String, account: String?)
    case conversation(key: String, ImportedConversation)
    /// Which of these messages have not come yet.
    case lacking(ConversationID, [ClientMessageID])
    case messages(ConversationID, [ImportedMessage])
    /// Those of these members who had read everything before some messages have read them too.
    case markRead(ConversationID, [UserID], from: ClientMessageID, upTo: ClientMessageID)

    /// Throws ``DecodeError`` when the bytes are no request.
    package init(decoding bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { reader in
            switch try reader.readByte() {
            case 1:
                .person(
                    key: try reader.readText(), name: try reader.readText(),
                    wish: try reader.readText(), account: try reader.readOptionalText())
            case 2:
                .conversation(key: try reader.readText(), try ImportedConversation(from: &reader))
            case 3: .lacking(try reader.readID(), try reader.readIDs())
            case 4: .messages(try reader.readID(), try ImportedMessage.readList(&reader))
            case 5:
                .markRead(
                    try reader.readID(), try reader.readIDs(), from: try reader.readID(),
                    upTo: try reader.readID())
            default: throw DecodeError.invalid(offset: 0, what: "import request")
            }
        }
    }

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .person(let key, let name, let wish, let account):
            writer.write(UInt8(1))
            for text in [key, name, wish] { writer.write(text: text) }
            writer.write(optionalText: account)
        case .conversation(let key, let conversation):
            writer.write(UInt8(2))
            writer.write(text: key)
            conversation.write(to: &writer)
        case .lacking(let conversation, let cids):
            writer.write(UInt8(3))
            writer.write(id: conversation)
            writer.write(ids: cids)
        case .messages(let conversation, let messages):
            writer.write(UInt8(4))
            writer.write(id: conversation)
            ImportedMessage.write(messages, to: &writer)
        case .markRead(let conversation, let members, let first, let last):
            writer.write(UInt8(5))
            writer.write(id: conversation)
            writer.write(ids: members)
            writer.write(id: first)
            writer.write(id: last)
        }
        return writer.bytes
    }
}

/// The answer to an ``ImportRequest``.
package enum ImportAnswer: Equatable, Sendable {
    case done
    /// The user name is empty when the account was deleted. An invitation takes it over.
    case person(UserID, username: String, InvitationID?)
    case conversation(ConversationID)
    case lacking([ClientMessageID])

    /// Throws ``DecodeError`` when the bytes are no answer.
    package init(decoding bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { reader in
            switch try reader.readByte() {
            case 0: .done
            case 1:
                .person(
                    try reader.readID(), username: try reader.readText(),
                    try reader.readOptionalID())
            case 2: .conversation(try reader.readID())
            case 3: .lacking(try reader.readIDs())
            default: throw DecodeError.invalid(offset: 0, what: "import answer")
            }
        }
    }

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .done: writer.write(UInt8(0))
        case .person(let user, let username, let invitation):
            writer.write(UInt8(1))
            writer.write(id: user)
            writer.write(text: username)
            writer.write(optionalID: invitation)
        case .conversation(let conversation):
            writer.write(UInt8(2))
            writer.write(id: conversation)
        case .lacking(let cids):
            writer.write(UInt8(3))
            writer.write(ids: cids)
        }
        return writer.bytes
    }
}
