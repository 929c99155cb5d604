/// The answer to a ``PeopleRequest`` or an ``OperatorRequest``.
package enum PeopleAnswer: Equatable, Sendable {
    case done
    /// An account is deleted, but has not left all conversations yet. The rest follows by itself.
    case underWay
    case account(AccountView)
    case accounts(ListView<AccountView>)
    case password(username: String, String)
    case secondFactor(SecondFactorView)
    case users(ListView<UserView>)
    case friends(ListView<RelationView>)
    case invitation(InvitationView)
    case invitations(ListView<InvitationView>)
    case groups(ListView<GroupView>)
    case group(GroupView)
    case page(PageView)
    case conversation(ConversationView)
    case own(ConversationID, OwnSettings)
    case report(ReportView)
    case reports(ListView<ReportView>)
    case settings(
        membersMayInvite: Bool, needsInvitation: Bool = false, defaultGroups: [GroupView],
        isPartial: Bool = false, secondFactor: SecondFactorRequirement = .nobody)
    case retention(ServerRetention)
}

/// An account, as its owner and operators see it.
package struct AccountView: Equatable, Sendable {
    /// Its public side.
    package var user: UserView
    /// Its rights and choices.
    package var account: Account
    /// Whether contacts see its presence.
    package var isLastSeenVisible: Bool
    /// Whether it may make invitations now.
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
        self.user = user
        self.account = account
        self.isLastSeenVisible = isLastSeenVisible
        self.mayInvite = mayInvite
        self.devices = devices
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
    /// Its conversation.
    package var id: ConversationID
    /// As it is now.
    package var title: String
    /// Present members.
    package var memberCount: UInt64
    /// The reader is a member.
    package var hasJoined: Bool

    package init(id: ConversationID, title: String, memberCount: UInt64, hasJoined: Bool) {
        self.id = id
        self.title = title
        self.memberCount = memberCount
        self.hasJoined = hasJoined
    }
}

/// A report, as operators see it.
package struct ReportView: Equatable, Sendable {
    /// Also tells when it was made.
    package var id: ReportID
    /// Who complains.
    package var reporter: UserView
    /// About whom.
    package var user: UserView
    /// In the reporter's words.
    package var reason: String
    /// The message, as the reporter sees it now.
    package var entry: Entry?
    /// What it said when it was reported.
    package var copy: Report.Copy?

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
