package import ChatModel

/// A ``Command`` that founds a conversation, or changes its members or settings.
package enum ConversationCommand: Equatable, Sendable {
    case createDirect(conversation: ConversationID, by: UserID, peer: UserID)
    case createGroup(NewGroup)
    /// Adds members or changes one's role (`role` given), or removes one (`role` nil).
    case changeMembers(conversation: ConversationID, by: UserID, users: [UserID], role: Role?)
    case setTitle(conversation: ConversationID, by: UserID, title: String)
    /// Sets one of a group's switches.
    case setRule(conversation: ConversationID, by: UserID, GroupRule)
    /// Changes a group's picture or description.
    case setGroupProfile(conversation: ConversationID, by: UserID, GroupProfile)

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .createDirect(let pair, let user, let peer):
            visitor.fields(kind: 5, pair, user, peer)
            try visitor.answeringRule(in: .of(pair), since: 1, .addition) {
                try ConversationRules($0).createDirect(pair, by: user, peer: peer)
            }
        case .createGroup(let new):
            visitor.fields(kind: 6, new)
            try visitor.answeringRule(in: .of(new.conversation), since: 1, .addition) {
                try ConversationRules($0).createGroup(new)
            }
        case .changeMembers(let group, let actor, let users, let role):
            visitor.fields(kind: 10, group, actor, users, role?.rawValue ?? 0)
            try visitor.rule(in: .of(group), since: 1, .routine) {
                try MemberRules($0).changeMembers(group, by: actor, users: users, role: role)
            }
        case .setTitle(let group, let user, let title):
            visitor.fields(kind: 11, group, user, title)
            try visitor.rule(in: .of(group), since: 1, .routine) {
                try ConversationRules($0).setTitle(group, by: user, title: title)
            }
        case .setRule(let group, let user, let rule):
            visitor.fields(kind: 20, group, user, rule)
            try visitor.rule(in: .of(group), since: rule.level, .routine) {
                try ConversationRules($0).setRule(group, by: user, rule)
            }
        case .setGroupProfile(let group, let user, let change):
            visitor.fields(kind: 27, group, user, change)
            try visitor.rule(in: .of(group), since: 2, .routine) {
                try ConversationRules($0).setGroupProfile(group, by: user, change)
            }
        }
    }
}
