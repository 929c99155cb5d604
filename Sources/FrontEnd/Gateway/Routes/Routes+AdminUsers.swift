import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import WireProtocol

/// What operators do about people, with their token or their account.
extension Routes {
    var adminUserCalls: [Call] {
        [
            operate(.get, "/admin/settings") { _, _ in .settings([]) }
                .named("getSettings", .operators, takes: [], gives: [.ok(.serverSettings)]),
            operate(.patch, "/admin/settings") { request, _ in
                .settings(try await peopleBody(request).serverChanges())
            }
            .named(
                "updateSettings", .operators, takes: [.body(.serverSettingsPatch)],
                gives: [.ok(.serverSettings)]),
            operate(.get, "/admin/users") { request, _ in .accounts(try listing(request)) }
                .named(
                    "listAccounts", .operators, takes: [.text("query"), paging],
                    gives: [.ok(.accounts)]),
            admin(.post, "/admin/users") { request, _ in try newUser(request) }
                .named(
                    "addAccount", .operators,
                    takes: [.text("name").required, .text("displayName")], gives: [.ok(.newSession)]
                ),
            operate(.get, "/admin/users/:name") { .account($1.name) }
                .named("showAccount", .operators, takes: [], gives: [.ok(.account)]),
            operate(.delete, "/admin/users/:name") {
                try dismiss($1.name, flag($0, "eraseMessages") ? .erase : .delete, $0)
            }
            .named(
                "deleteAccount", .operators, takes: [.flag("eraseMessages"), keeping],
                gives: [.noContent, .accepted]),
            operate(.post, "/admin/users/:name/reset-password") { .resetPassword($1.name) }
                .named("resetPassword", .operators, takes: [], gives: [.ok(.newSession)]),
            change("/admin/users/:name/sign-out", .signOut)
                .named("signOutAccount", .operators, takes: [], gives: [.ok(.account)]),
            operate(.post, "/admin/users/:name/disable") { try dismiss($1.name, .disable, $0) }
                .named("disableAccount", .operators, takes: [keeping], gives: [.ok(.account)]),
            change("/admin/users/:name/enable", .setDisabled(false))
                .named("enableAccount", .operators, takes: [], gives: [.ok(.account)]),
            change("/admin/users/:name/make-admin", .setOperator(true))
                .named("makeOperator", .operators, takes: [], gives: [.ok(.account)]),
            operate(.post, "/admin/users/:name/remove-admin") { try dismiss($1.name, .demote, $0) }
                .named("removeOperator", .operators, takes: [keeping], gives: [.ok(.account)]),
            operate(.post, "/admin/first-account") { _, _ in
                var terms = Invitation.Terms()
                terms.isFirstAccount = true
                return .invite(terms)
            }
            .named("inviteFirstAccount", .operators, takes: [], gives: [.created(.invite)]),
            operate(.post, "/admin/invites") { request, _ in
                .invite(try await peopleBody(request).terms())
            }
            .named(
                "addInvite", .operators, takes: [.body(.invite).optional],
                gives: [.created(.invite)],
                note: "Only conversation, uses, expiresMs and guestUntilMs count."),
            operate(.get, "/admin/invites") { request, _ in .invitations(try listing(request)) }
                .named("listAllInvites", .operators, takes: [paging], gives: [.ok(.invites)]),
            operate(.delete, "/admin/invites/:code") { .revoke(try $1.identifier("code")) }
                .named("revokeInvite", .operators, takes: [], gives: [.noContent]),
            operate(.post, "/admin/users/:name/invite") { .handOver($1.name) }
                .named("handOverAccount", .operators, takes: [], gives: [.created(.invite)]),
            operate(.get, "/admin/retention") { _, _ in .retention }
                .named("getRetention", .operators, takes: [], gives: [.ok(.retentionPolicy)]),
            admin(.put, "/admin/retention", checking: .token) { request, _ in
                try await newRetention(request)
            }
            .named(
                "setRetention", .operatorToken,
                takes: [.body(.retentionPolicy), .number("delayMs")], gives: [.ok(.retentionPolicy)]
            ),
            admin(.post, "/admin/retention/forecast", checking: .account) { request, _ in
                try await forecast(request)
            }
            .named(
                "forecastRetention", .operators,
                takes: [.body(.retentionPolicy), .id("conversation"), .cursor],
                gives: [.ok(json: RetentionForecast.self)]),
            operate(.put, "/admin/retention/exempt/:conversation") {
                .exempt(try $1.identifier("conversation"), true)
            }
            .named("addExemption", .operators, takes: [], gives: [.noContent]),
            operate(.delete, "/admin/retention/exempt/:conversation") {
                .exempt(try $1.identifier("conversation"), false)
            }
            .named("removeExemption", .operators, takes: [], gives: [.noContent]),
            operate(.get, "/admin/reports") { request, _ in .reports(try listing(request)) }
                .named("listReports", .operators, takes: [paging], gives: [.ok(.reports)]),
            operate(.delete, "/admin/reports/:report") {
                .closeReport(try $1.identifier("report"))
            }
            .named("closeReport", .operators, takes: [], gives: [.noContent]),
            operate(.get, "/admin/invites/:code") { .invitation(try $1.identifier("code")) }
                .named("showInvite", .operators, takes: [], gives: [.ok(.invite)]),
        ] + moderationCalls
    }

    private var moderationCalls: [Call] {
        [
            operate(.post, "/admin/users/:name/remove-second-factor") {
                .removeSecondFactor($1.name)
            }
            .named("removeSecondFactor", .operators, takes: [], gives: [.ok(.account)]),
            change("/admin/users/:name/restrict", .setRestricted(true))
                .named("restrictAccount", .operators, takes: [], gives: [.ok(.account)]),
            change("/admin/users/:name/unrestrict", .setRestricted(false))
                .named("unrestrictAccount", .operators, takes: [], gives: [.ok(.account)]),
            operate(.get, "/admin/reports/:report") { .report(try $1.identifier("report")) }
                .named("showReport", .operators, takes: [], gives: [.ok(.report)]),
            operate(.delete, "/admin/reports/:report/message") {
                .eraseReported(try $1.identifier("report"))
            }
            .named("eraseReportedMessage", .operators, takes: [], gives: [.noContent, .gone]),
            admin(.put, "/admin/conversations/:conversation/owners/:name", checking: .token) {
                .people(.nameOwner(try $1.identifier("conversation"), $1.name))
            }
            .named("addOwner", .operatorToken, takes: [], gives: [.noContent]),
            admin(.get, "/admin/conversations", checking: .token) { request, _ in
                .inventory(.conversations(of: nil, try listing(request)))
            }
            .named(
                "listAllConversations", .operatorToken, takes: [paging],
                gives: [.ok(json: ConversationList.self)]),
            admin(.get, "/admin/users/:name/conversations", checking: .token) {
                .inventory(.conversations(of: $1.name, try listing($0)))
            }
            .named(
                "listAccountConversations", .operatorToken, takes: [paging],
                gives: [.ok(json: ConversationList.self)]),
            admin(.get, "/admin/conversations/:conversation", checking: .token) {
                .inventory(.conversation(try $1.identifier("conversation")))
            }
            .named(
                "showConversation", .operatorToken, takes: [],
                gives: [.ok(json: ConversationFacts.self)]),
            admin(.get, "/admin/conversations/:conversation/members", checking: .token) {
                .inventory(.members(try $1.identifier("conversation"), try listing($0)))
            }
            .named(
                "showMembers", .operatorToken, takes: [paging],
                gives: [.ok(json: MemberList.self)]),
            admin(.get, "/admin/users/:name/deletion", checking: .token) {
                let (erases, cursor) = (try flag($0, "eraseMessages"), try listing($0).cursor)
                return .inventory(.deletion($1.name, erasesMessages: erases, cursor: cursor))
            }
            .named(
                "previewDeletion", .operatorToken, takes: [.flag("eraseMessages"), .cursor],
                gives: [.ok(json: DeletionPreview.self)]),
            admin(.get, "/admin/users/:name/secrets", checking: .account) {
                .inventory(.secrets($1.name))
            }
            .named(
                "listKnownSecrets", .operators, takes: [], gives: [.ok(json: KnownSecrets.self)]),
        ]
    }

    private var keeping: OpenAPI.Input { .flag("keepIntegrations") }

    /// Reads `?keepIntegrations=true`.
    private func dismiss(_ name: String, _ dismissal: Dismissal, _ request: Request) throws
        -> OperatorRequest
    {
        .change(name, dismissal.change(sparingPrograms: try flag(request, "keepIntegrations")))
    }

    /// Reads `?name=NAME&displayName=TEXT`.
    private func newUser(_ request: Request) throws(ServiceError) -> AdminRequest {
        guard let name = query(request, "name"), !name.isEmpty else {
            throw ServiceError(.invalidArgument, "name: the user name of the new account")
        }
        return .addUser(name: name, displayName: query(request, "displayName"))
    }

    /// Reads a policy, and `?delayMs=N`.
    private func newRetention(_ request: Request) async throws -> AdminRequest {
        let policy = try await peopleBody(request).retentionPolicy()
        let delayMs = try number(request, "delayMs") ?? RetentionRequest.usualDelayMs
        guard delayMs <= Lifetime.msMax else {
            throw ServiceError(.invalidArgument, "delayMs: is more than 30 years")
        }
        return .retention(.set(policy, delayMs: delayMs))
    }

    /// Reads a policy, and `?conversation=ID&cursor=TEXT`.
    private func forecast(_ request: Request) async throws -> AdminRequest {
        let policy = try await peopleBody(request).retentionPolicy()
        let conversation = try query(request, "conversation").map { text in
            guard let id = ConversationID(text) else {
                throw ServiceError(.invalidArgument, "conversation: is not an id")
            }
            return id
        }
        return .retention(
            .forecast(policy, unexempting: conversation, cursor: query(request, "cursor")))
    }

    private func change(_ path: RouterPath, _ change: AccountChange) -> Route {
        operate(.post, path) { .change($1.name, change) }
    }

    private func operate(
        _ method: HTTPRequest.Method, _ path: RouterPath,
        _ read: @escaping @Sendable (Request, GatewayContext) async throws -> OperatorRequest
    ) -> Route {
        admin(method, path, checking: .account) { .people(try await read($0, $1)) }
    }
}

extension GatewayContext {
    /// The account in the path, with its escapes undone.
    var name: String {
        Form.text(of: Substring(parameters.get("name") ?? "").utf8)
    }
}
