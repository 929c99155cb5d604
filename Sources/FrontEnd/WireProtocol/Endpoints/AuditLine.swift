package import ChatModel

/// A line of the audit log. It never has what people write, nor a token, a code or a password.
package struct AuditLine: Sendable {
    package let what: String
    /// Stands in for the asker, where nobody is signed in yet.
    package let user: String?
    package let details: [String: String]

    package init(_ what: String, user: String? = nil, _ details: [String: String] = [:]) {
        (self.what, self.user, self.details) = (what, user, details)
    }

    /// The line for a change of members or of their rights, or for an erasure. Other changes, such
    /// as what people write and what they have read, have none.
    package init?(_ change: ChangeRequest, _ result: CommandResult? = nil) {
        switch change {
        case .message(let message):
            guard case .erase(let target) = message.change, let place = message.conversation
            else { return nil }
            self.init("message erased", ["conversation": "\(place)", "seq": "\(target)"])
        case .changeMember(let conversation, let user, let role):
            var details = ["conversation": "\(conversation)", "member": "\(user)"]
            if let role { details["role"] = "\(role)" }
            self.init(role == nil ? "member removed" : "member changed", details)
        case .createGroup(let members, _, _):
            var details = ["members": "\(members.count)"]
            if case .conversation(let id, _) = result { details["conversation"] = "\(id)" }
            self.init("group made", details)
        case .setRule(let conversation, let rule):
            let what =
                switch rule {
                case .openHistory(let isOn): "history \(isOn ? "opened" : "closed") to newcomers"
                case .open(let isOn): isOn ? "group opened" : "group closed"
                case .adminsOnly(let isOn): isOn ? "only admins write" : "all members write"
                case .membersReply(let isOn): "threads \(isOn ? "opened" : "closed") to members"
                case .openPast: "past opened to all members"
                }
            self.init(what, ["conversation": "\(conversation)"])
        case .setRetention(let conversation, let choice):
            let details = ["conversation": "\(conversation)", "retention": choice.auditText]
            self.init("retention chosen", details)
        case .mark, .markPart, .createDirect, .setTitle, .setGroupProfile: return nil
        }
    }

    /// What somebody typed as a user name, when it can be one; people type passwords there, too.
    static func name(typed text: String) -> String? {
        let name = UserName.fold(text)
        return UserName.objection(to: name) == nil ? name : nil
    }

    /// An account as an operator has named it.
    static func account(_ text: String) -> String {
        UserID(text)?.description ?? name(typed: text) ?? "an invalid name"
    }
}
