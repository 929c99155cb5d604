/// A change to what the meta shard keeps about people.
package enum ServerChange: Equatable, Sendable {
    case invite(Invitation)
    /// Counts a use. A link with a limit counts each user once, so that a retry costs nothing.
    case useInvitation(InvitationID, by: UserID)
    case revokeInvitation(InvitationID)
    case report(ReportID, Report)
    case closeReport(ReportID)
    case letMembersInvite(Bool)
    /// Whether new accounts join a group.
    case setDefaultGroup(ConversationID, Bool)
    /// Notes which account a person at the provider, or an imported author, has.
    case bind(SubjectID, to: UserID)
    /// Revokes all that a user has made.
    case revokeInvitations(of: UserID)
    case setRetention(RetentionPolicy)
    /// Sets the policy, but keeps for so long what is kept now.
    case delayRetention(RetentionPolicy, byMs: Milliseconds)
    case expireReportCopies
    /// Whether an open server asks for invitations.
    case requireInvitation(Bool)
    case requireSecondFactor(SecondFactorRequirement)
    /// Notes that an operator gets to see these codes.
    case showInvitations([InvitationID], to: UserID)
}
