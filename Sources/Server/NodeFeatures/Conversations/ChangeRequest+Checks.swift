import ChatModel
import NodeCore

/// What a node knows about a change without reading rows.
extension ChangeRequest {
    /// True if the change counts against its user's rate of messages.
    var countsAsMessage: Bool {
        switch self {
        case .message, .createGroup, .createDirect, .setTitle, .setGroupProfile, .setRule,
            .setRetention:
            true
        case .mark, .markPart, .changeMember: false
        }
    }

    /// True if it sends a message without files, encryption or a call to a conversation that has
    /// a name.
    var isTextInConversation: Bool {
        guard case .message(let message) = self, case .conversation = message.target,
            case .send(let content) = message.change
        else { return false }
        return content.isOnlyText || !(content.hasMedia || content.isEncrypted || content.isCall)
    }

    /// The call that the change begins, if any.
    var call: VoiceCall? {
        guard case .message(let message) = self else { return nil }
        return message.change.content?.call
    }

    /// True if the change has encrypted content.
    var isEncrypted: Bool {
        guard case .message(let message) = self else { return false }
        return message.change.content?.isEncrypted == true
    }

    /// What the change takes from its user's share of work, in microseconds.
    var cost: Int {
        guard case .createGroup(let members, _, _) = self else { return WorkShares.change }
        return WorkShares.change + WorkShares.telling * members.count
    }

    /// The refusal of a title or file name that must not be shown; nil if there is none.
    var nameRefusal: ServiceError? {
        switch self {
        case .createGroup(_, let title, _), .setTitle(_, let title):
            return ShownName.objection(to: title, field: "title")
        case .message(let message):
            guard message.change.content?.hasMedia == true else { return nil }
            return message.change.content?.media.lazy
                .compactMap { ShownName.objection(to: $0.name, field: "media.name") }.first
        case .mark, .markPart, .createDirect, .setGroupProfile, .setRule, .setRetention,
            .changeMember:
            return nil
        }
    }

    /// True if the command depends on rows outside its conversation; see ``ChangeLookUp``.
    func needsLookUp(for user: UserID) -> Bool {
        switch self {
        case .createDirect, .createGroup: true
        case .message(let message):
            if case .erase = message.change {
                true
            } else {
                message.conversation == nil || message.change.content?.hasMedia == true
            }
        case .changeMember(_, let member, let role): role != nil || member == user
        case .setGroupProfile(_, let change): change.picture != nil
        case .setRetention: true
        case .mark, .markPart, .setTitle, .setRule: false
        }
    }
}
