package import ChatModel

/// What operators do about accounts, each of which they name by its user name or id.
package enum AccountAdminCalls {
    /// A password that the server has made, and shows only this once.
    package struct NewPassword: Equatable, Sendable {
        package let username: String
        package let password: String

        package init(username: String, password: String) {
            (self.username, self.password) = (username, password)
        }
    }

    package static let listAccounts = Endpoint<Listing, ListView<AccountView>>(
        .get, "/admin/users", .operators, id: "listAccounts", takes: InQuery.matching,
        gives: .list(\WireAccounts.accounts, of: ProfileCalls.account))

    /// Takes the user name and the shown name.
    package static let addAccount = Endpoint<(String, String?), NewPassword>(
        .post, "/admin/users", .operators, id: "addAccount",
        takes: .all(
            InQuery.text("name").required("name", "the user name of the new account") {
                !$0.isEmpty
            },
            InQuery.text("displayName")), gives: password
    ).audited { "add user \($0.0)" }

    package static let showAccount = Endpoint<String, AccountView>(
        .get, "/admin/users/:name", .operators, id: "showAccount",
        takes: InPath.name, gives: .ok(ProfileCalls.account))

    package static let resetPassword = Endpoint<String, NewPassword>(
        .post, "/admin/users/:name/reset-password", .operators, id: "resetPassword",
        takes: InPath.name, gives: password
    ).audited { "reset the password of \(AuditLine.account($0))" }

    package static let signOutAccount = change("sign-out", id: "signOutAccount", "sign out")
    package static let enableAccount = change("enable", id: "enableAccount", "enable")
    package static let makeOperator = change(
        "make-admin", id: "makeOperator", "give operator rights to")
    package static let restrictAccount = change("restrict", id: "restrictAccount", "restrict")
    package static let unrestrictAccount = change(
        "unrestrict", id: "unrestrictAccount", "lift the restriction of")

    // Each ``Dismissal`` also takes whether to keep the bots and webhooks that the account knows.

    package static let disableAccount = dismissal("disable", id: "disableAccount", "disable")
    package static let removeOperator = dismissal(
        "remove-admin", id: "removeOperator", "take operator rights from")

    package static let deleteAccount = Endpoint<(String, Bool, Bool), Completion>(
        .delete, "/admin/users/:name", .operators, id: "deleteAccount",
        takes: .all(InPath.name, InQuery.flag("eraseMessages"), keeping),
        gives: ProfileCalls.completion
    ).audited { name, erases, keeps in
        auditText(erases ? "delete, with messages," : "delete", name, keeps: keeps)
    }

    private static let keeping = InQuery.flag("keepIntegrations")

    private static let password = ResponseCodec<NewPassword>.ok(WireNewSession.self) {
        new, wire, _ in
        (wire.username, wire.password) = (new.username, new.password)
    } read: { wire in
        guard !wire.password.isEmpty else { throw ServiceError.invalid("password", "is missing") }
        return NewPassword(username: wire.username, password: wire.password)
    }

    private static func change(_ action: String, id: String, _ verb: String)
        -> Endpoint<String, AccountView>
    {
        Endpoint(
            .post, "/admin/users/:name/" + action, .operators, id: id, takes: InPath.name,
            gives: .ok(ProfileCalls.account)
        ).audited { auditText(verb, $0, keeps: false) }
    }

    private static func dismissal(_ action: String, id: String, _ verb: String)
        -> Endpoint<(String, Bool), AccountView>
    {
        Endpoint(
            .post, "/admin/users/:name/" + action, .operators, id: id,
            takes: .all(InPath.name, keeping), gives: .ok(ProfileCalls.account)
        ).audited { name, keeps in auditText(verb, name, keeps: keeps) }
    }

    private static func auditText(_ verb: String, _ name: String, keeps: Bool) -> String {
        (keeps ? "keep bots and webhooks, and " : "") + "\(verb) \(AuditLine.account(name))"
    }
}

extension WireAccounts: WireListPage {}
