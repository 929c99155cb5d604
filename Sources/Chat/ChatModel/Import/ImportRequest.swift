package import Bytes

/// What `magpie import` asks of a node. A key names something of the other program, and always
/// stands for the same account or conversation here.
///
/// Overview: docs/formats/between-nodes.md.
package enum ImportRequest: Equatable, Portable {
    /// Finds or makes the account of an author. `account` is the user name of one that exists.
    /// A guest's account is restricted, which needs level 5.
    case person(key: String, name: String, wish: String, account: String?, isGuest: Bool = false)
    /// Finds or makes a conversation, and adds those listed who have never been its members.
    case conversation(key: String, ImportedConversation)
    /// Which of these messages have not come yet.
    case lacking(ConversationID, [ClientMessageID])
    case messages(ConversationID, [ImportedMessage])
    /// Those of these members who had read everything before some messages have read them too.
    case markRead(ConversationID, [UserID], from: ClientMessageID, upTo: ClientMessageID)
    /// Which accounts the keys of these authors stand for so far. It changes nothing.
    case usernames([String])
    /// Looks for what an earlier import has left. It changes nothing.
    case traces(ImportTraces.Question)
    /// These leave a group, as far as they are in it. An owner hands it to the first of the heirs.
    /// With `sparesAdded`, those stay who have joined since its last imported message.
    case dismiss(ConversationID, [UserID], heirs: [UserID], sparesAdded: Bool)
    /// An owner of a group adds these, also if they have been members before.
    case readmit(ConversationID, [UserID], by: UserID)

    /// Most keys in one request.
    package static let keysMax = 200

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let kind = try reader.readByte()
        switch kind {
        case 1, 10:
            self = .person(
                key: try reader.read(), name: try reader.read(), wish: try reader.read(),
                account: try reader.readOptionalText(), isGuest: kind == 10)
        case 2: self = try reader.read(Self.conversation)
        case 3: self = try reader.read(Self.lacking)
        case 4:
            self = .messages(try reader.read(), try reader.readList(max: ImportChange.messagesMax))
        case 5: self = try reader.read(Self.markRead)
        case 6: self = .usernames(try reader.readList(max: Self.keysMax))
        case 7: self = try reader.read(Self.traces)
        case 8: self = try reader.read(Self.dismiss)
        case 9: self = try reader.read(Self.readmit)
        default: throw reader.unknown("import request")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .person(let key, let name, let wish, let account, let isGuest):
            writer.write(kind: isGuest ? 10 : 1, key, name, wish, account)
        case .conversation(let key, let conversation): writer.write(kind: 2, key, conversation)
        case .lacking(let conversation, let cids): writer.write(kind: 3, conversation, cids)
        case .messages(let conversation, let messages):
            writer.write(kind: 4, conversation, messages)
        case .markRead(let conversation, let members, let first, let last):
            writer.write(kind: 5, conversation, members, first, last)
        case .usernames(let keys): writer.write(kind: 6, keys)
        case .traces(let question): writer.write(kind: 7, question)
        case .dismiss(let group, let users, let heirs, let sparesAdded):
            writer.write(kind: 8, group, users, heirs, sparesAdded)
        case .readmit(let group, let users, let owner): writer.write(kind: 9, group, users, owner)
        }
    }
}

/// The answer to an ``ImportRequest``.
package enum ImportAnswer: Equatable, Portable {
    case done
    /// The user name is empty when the account was deleted. An invitation takes it over.
    case person(UserID, username: String, InvitationID?)
    case conversation(ConversationID)
    case lacking([ClientMessageID])
    /// Nil for a key that is new, and empty for a deleted account.
    case usernames([String?])
    /// Nil when there is no such conversation.
    case traces(ImportTraces?)
    /// Those who have left.
    case dismissed([UserID])

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 0: self = .done
        case 1: self = try reader.read(Self.person)
        case 2: self = try reader.read(Self.conversation)
        case 3: self = try reader.read(Self.lacking)
        case 4: self = .usernames(try reader.readList(max: ImportRequest.keysMax))
        case 5: self = .traces(try ImportTraces(from: &reader))
        case 6: self = .traces(nil)
        case 7: self = try reader.read(Self.dismissed)
        default: throw reader.unknown("import answer")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .done: writer.write(kind: 0)
        case .person(let user, let username, let invitation):
            writer.write(kind: 1, user, username, invitation)
        case .conversation(let conversation): writer.write(kind: 2, conversation)
        case .lacking(let cids): writer.write(kind: 3, cids)
        case .usernames(let names): writer.write(kind: 4, names)
        case .traces(let traces?): writer.write(kind: 5, traces)
        case .traces(nil): writer.write(kind: 6)
        case .dismissed(let users): writer.write(kind: 7, users)
        }
    }
}
