import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// One's own account, other people, invitations and open groups.
extension Routes {
    var peopleCalls: [Call] {
        [
            ask(.get, "/v1/me/account") { _, _ in .account }
                .named("getAccount", .user, takes: [], gives: [.ok(.account)]),
            ask(.delete, "/v1/me") { request, _ in try await peopleBody(request).deletion() }
                .named(
                    "deleteMe", .user, takes: [.body(.accountDeletion).optional],
                    gives: [.noContent, .accepted]),
            ask(.get, "/v1/friends") { request, _ in .friends(try listing(request)) }
                .named("listFriends", .user, takes: [paging], gives: [.ok(.friends)]),
            ask(.put, "/v1/friends/:user") { .relate(try $1.identifier("user"), .friend(true)) }
                .named("addFriend", .user, takes: [], gives: [.noContent]),
            ask(.delete, "/v1/friends/:user") {
                .relate(try $1.identifier("user"), .friend(false))
            }
            .named("removeFriend", .user, takes: [], gives: [.noContent]),
            ask(.get, "/v1/blocks") { request, _ in .blocks(try listing(request)) }
                .named("listBlocks", .user, takes: [paging], gives: [.ok(.users)]),
            ask(.put, "/v1/blocks/:user") { .relate(try $1.identifier("user"), .block(true)) }
                .named("addBlock", .user, takes: [], gives: [.noContent]),
            ask(.delete, "/v1/blocks/:user") { .relate(try $1.identifier("user"), .block(false)) }
                .named("removeBlock", .user, takes: [], gives: [.noContent]),
            Route(.post, "/v1/reports", report)
                .named("createReport", .user, takes: [.body(.newReport)], gives: [.noContent]),
            ask(.post, "/v1/invites") { request, _ in .invite(try await peopleBody(request).terms())
            }
            .named(
                "createInvite", .user, takes: [.body(.invite).optional], gives: [.created(.invite)],
                note: "Only conversation, uses, expiresMs and guestUntilMs count."),
            ask(.get, "/v1/invites") { request, _ in try invitations(request) }
                .named(
                    "listInvites", .user, takes: [.id("conversation"), paging],
                    gives: [.ok(.invites)]),
            Route(.get, "/v1/invites/:code", invitation)
                .named("getInvite", .anybody, takes: [], gives: [.ok(.invite)]),
            ask(.delete, "/v1/invites/:code") { .revoke(try $1.identifier("code")) }
                .named("deleteInvite", .user, takes: [], gives: [.noContent]),
            ask(.post, "/v1/invites/:code/accept") { .accept(try $1.identifier("code")) }
                .named("acceptInvite", .user, takes: [], gives: [.ok(.conversation)]),
            ask(.get, "/v1/groups") { request, _ in .groups(try listing(request)) }
                .named(
                    "listOpenGroups", .user, takes: [.text("query"), paging],
                    gives: [.ok(.groups)]),
            ask(.get, "/v1/groups/:group") { .group(try $1.identifier("group")) }
                .named("getOpenGroup", .user, takes: [], gives: [.ok(.group)]),
            ask(.get, "/v1/groups/:group/entries") {
                .visit(try $1.identifier("group"), try anchor($0), limit: try listing($0).limit)
            }
            .named("listOpenEntries", .user, takes: [anchoring], gives: [.ok(.page)]),
            ask(.post, "/v1/groups/:group/join") { .join(try $1.identifier("group")) }
                .named("joinGroup", .user, takes: [], gives: [.ok(.conversation)]),
            ask(.patch, "/v1/conversations/:conversation/mine") {
                .setOwn(try $1.identifier("conversation"), try await peopleBody($0).ownSettings())
            }
            .named("updateMine", .user, takes: [.body(.mine)], gives: [.ok(.mine)]),
            ask(.delete, "/v1/conversations/:conversation") {
                .deleteConversation(try $1.identifier("conversation"))
            }
            .named("deleteConversation", .user, takes: [], gives: [.noContent]),
        ]
    }

    private func ask(
        _ method: HTTPRequest.Method, _ path: RouterPath,
        _ read: @escaping @Sendable (Request, GatewayContext) async throws -> PeopleRequest
    ) -> Route {
        Route(method, path) { request, context in
            try await people(request, context) { _ in try await read(request, context) }
        }
    }

    /// Checks the token, reads the request, and answers it.
    func people(
        _ request: Request, _ context: GatewayContext,
        _ read: (UserID) async throws -> PeopleRequest
    ) async throws -> Response {
        let identity = try await identity(request, reading: .all)
        let asked = try await read(identity.user)
        var found = try await audited(Audit.words(for: asked), by: identity, context) {
            try await answer { node.people.people(asked, by: identity, answer: $0) }
        }
        if case .visit(_, let anchor, _) = asked, case .page(let page) = found {
            found = .page(page.cut(toBytes: configuration.pageBytesMax, anchor: anchor))
        }
        return reply(found, to: request, context, by: identity)
    }

    @Sendable private func report(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        try await people(request, context) { .report(try await peopleBody(request).report(by: $0)) }
    }

    @Sendable private func invitation(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        guard let id: InvitationID = try? context.identifier("code") else {
            throw ServiceError(.notFound, "this is no invitation: was the link copied whole?")
        }
        let view = try await answer {
            node.registrations.invitation(id, from: context.caller.network, answer: $0)
        }
        return reply(.invitation(view), to: request, context, by: nil)
    }

    private func invitations(_ request: Request) throws -> PeopleRequest {
        guard let group: ConversationID = try identifier(request, "conversation") else {
            return .invitations(try listing(request))
        }
        return .groupInvitations(group, try listing(request))
    }

    func peopleBody(_ request: Request) async throws -> PeopleBody {
        let (bytes, encoding) = try await wireBody(request)
        return PeopleBody(bytes, encoding, limits)
    }

    func listing(_ request: Request) throws -> Listing {
        Listing(
            query: query(request, "query") ?? "",
            cursor: query(request, "cursor").flatMap { $0.isEmpty ? nil : $0 },
            limit: try limit(request, max: limits.pageMax, default: limits.pageDefault))
    }

    func reply(
        _ found: PeopleAnswer, to request: Request, _ context: GatewayContext,
        by identity: Identity?
    ) -> Response {
        if case .done = found { return Self.noContent }
        var status: HTTPResponse.Status = found == .underWay ? .accepted : .ok
        if case .invitation = found, request.method == .post { status = .created }
        return reply(request, status, by: identity) {
            $0.people(found, base: host.outsideURL ?? baseURL(context))
        }
    }
}
