/// How far the deletion of an account has come.
package enum Completion: Sendable {
    case done
    /// The account has not left all conversations yet. The rest follows by itself.
    case underWay
}

/// An account, as its owner and operators see it.
package struct AccountView: Equatable, Sendable {
    package var user: UserView
    package var isDisabled: Bool
    package var isOperator: Bool
    /// It signs in with OpenID Connect.
    package var usesProvider: Bool
    /// When a guest's stay ends; nil for members.
    package var guestUntilMs: Milliseconds?
    package var writers: Circle
    package var adders: Circle
    package var wasOfferedEncryption: Bool
    /// Whether contacts see its presence.
    package var isLastSeenVisible: Bool
    package var mayInvite: Bool
    /// How many are signed in.
    package var devices: Int
    /// Lists leave it out, because it takes a read in each shard.
    package var usage: Usage?
    /// How many reports wait for an operator; 0 for other accounts, and in lists.
    package var openReports = 0
    package var hasSecondFactor: Bool = false

    package init(
        user: UserView, account: Account, isLastSeenVisible: Bool, mayInvite: Bool, devices: Int
    ) {
        (self.user, self.isLastSeenVisible) = (user, isLastSeenVisible)
        (self.mayInvite, self.devices) = (mayInvite, devices)
        (isDisabled, isOperator) = (account.status == .disabled, account.isOperator)
        usesProvider = if case .provider = account.kind { true } else { false }
        (guestUntilMs, writers, adders) = (account.guestUntilMs, account.writers, account.adders)
        wasOfferedEncryption = account.wasOfferedEncryption
    }
}

/// An invitation, as those see it who know its code.
package struct InvitationView: Equatable, Sendable {
    /// Its code, terms and uses.
    package var invitation: Invitation
    /// Who made it, if an account did.
    package var maker: UserView?
    /// Of its group, or empty.
    package var title: String
    /// What else the page of an invitation shows of its group; lists leave it out.
    package var group: GroupPreview?
    /// The imported account that it gives away.
    package var account: UserView?
    /// The link to hand out. Only clients have it, since the gateway adds it.
    package var url = ""

    package init(invitation: Invitation, maker: UserView?, title: String) {
        self.invitation = invitation
        self.maker = maker
        self.title = title
    }
}

/// A group, as those see it who are invited to it.
package struct GroupPreview: Equatable, Sendable {
    /// Its picture and description.
    package var profile: GroupProfile
    /// Present members.
    package var memberCount: UInt64
    /// A few of them, without their user names.
    package var members: [UserView]

    package init(profile: GroupProfile, memberCount: UInt64, members: [UserView]) {
        self.profile = profile
        self.memberCount = memberCount
        self.members = members
    }
}

/// An open group, as everyone sees it.
package struct GroupView: Equatable, Sendable {
    package var id: ConversationID
    package var title: String
    /// Present members.
    package var memberCount: UInt64
    /// The reader is a member.
    package var hasJoined: Bool
    package var description: String?

    package init(
        id: ConversationID, title: String, memberCount: UInt64, hasJoined: Bool,
        description: String? = nil
    ) {
        self.id = id
        self.title = title
        self.memberCount = memberCount
        self.hasJoined = hasJoined
        self.description = description
    }
}

/// A report, as operators see it.
package struct ReportView: Equatable, Sendable {
    /// Also tells when it was made.
    package var id: ReportID
    package var reporter: UserView
    package var user: UserView
    /// In the reporter's words.
    package var reason: String
    /// The message, as the reporter sees it now.
    package var entry: Entry?
    /// What it said when it was reported.
    package var copy: Report.Copy?
    /// The title of the message's group; empty in a direct conversation.
    package var group = ""
    /// The first words of a reply's thread; empty unless the reporter and the server can read them.
    package var threadWords = ""

    package init(
        id: ReportID, reporter: UserView, user: UserView, reason: String, entry: Entry?,
        copy: Report.Copy? = nil
    ) {
        self.id = id
        self.reporter = reporter
        self.user = user
        self.reason = reason
        self.entry = entry
        self.copy = copy
    }
}
