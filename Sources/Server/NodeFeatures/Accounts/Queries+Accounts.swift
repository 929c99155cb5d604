import ChatEngine
import ChatModel
import NodeCore

/// Questions about accounts that several features ask.
extension Queries {
    /// What a new account begins with.
    func newAccount(invitedBy invitation: Invitation?) throws -> Account {
        var account = Account()
        account.isOperator = invitation?.terms.isFirstAccount ?? false
        if let admission = invitation?.admission {
            account.admissions = [admission]
            if let untilMs = invitation?.terms.guestUntilMs {
                account.kind = .guest(admission.conversation, untilMs: untilMs)
                return account
            }
        }
        if let imported = invitation?.terms.account, try self.account(imported).isRestricted {
            return account
        }
        account.admissions += try admission.defaultGroups().map { Admission($0, .openGroup) }
        return account
    }

    /// The account of a name or an id, also a deleted one: its messages can still be erased.
    func user(named name: String, _ names: Names) throws -> UserView {
        let ids = UserID(name).map { [$0] } ?? names.users(name)
        guard let found = try ids.compactMap({ try user($0) }).first else {
            throw ServiceError(.notFound, "no account has this user name")
        }
        return found
    }

    /// An account as its owner and operators see it.
    func wholeAccount(_ user: UserID, _ quota: MediaQuota) throws -> AccountView {
        guard var view = try accountView(user) else { throw ServiceError.noUser }
        view.usage = try usage(of: user, under: quota)
        if view.isOperator { view.openReports = try reports.openReportCount() }
        return view
    }

    /// How much of the quota a user's files take.
    func usage(of user: UserID, under quota: MediaQuota) throws -> Usage {
        let (bytes, isPartial) = try blobs.knownUsage(of: user)
        return Usage(usedBytes: bytes, quotaBytes: quota.limit, isPartial: isPartial)
    }
}
