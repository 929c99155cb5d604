import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// Accounts, sessions, tickets, the own profile and devices, other users and their presence.
extension Routes {
    var accountCalls: [Call] {
        [
            Route(.post, "/v1/accounts", register)
                .named(
                    "createAccount", .anybody, takes: [.body(.newAccount)],
                    gives: [.created(.signedIn), .forbidden]),
            Route(.post, "/v1/guests", registerGuest)
                .named(
                    "createGuest", .anybody, takes: [.body(.newAccount)],
                    gives: [.created(.signedIn), .forbidden],
                    note: "Only invite, displayName and device count."),
            Route(.get, "/v1/registration", registration)
                .named("getRegistration", .anybody, takes: [], gives: [.ok(.registration)]),
            Route(.post, "/v1/registration/name", checkName)
                .named(
                    "checkUsername", .anybody, takes: [.body(.newAccount)],
                    gives: [.noContent, .forbidden], note: "Only username and invite count."),
            Route(.post, "/v1/sessions", signIn)
                .named(
                    "createSession", .anybody, takes: [.body(.newSession)],
                    gives: [.created(.signedIn), .unauthenticated, .forbidden]),
            Route(.post, "/v1/sessions/current/refresh", refresh)
                .named("refreshSession", .user, takes: [], gives: [.ok(.signedIn)]),
            Route(.delete, "/v1/sessions/current", signOut)
                .named("deleteSession", .user, takes: [], gives: [.noContent]),
            Route(.post, "/v1/tickets", ticket)
                .named("createTicket", .user, takes: [], gives: [.ok(.ticket)]),
            Route(.get, "/v1/me", me)
                .named("getMe", .user, takes: [], gives: [.ok(.me)]),
            Route(.patch, "/v1/me", updateProfile)
                .named("updateMe", .user, takes: [.body(.profilePatch)], gives: [.ok(.user)]),
            Route(.get, "/v1/devices", devices)
                .named("listDevices", .user, takes: [], gives: [.ok(.devices)]),
            Route(.delete, "/v1/devices/:device", revokeDevice)
                .named("deleteDevice", .user, takes: [], gives: [.noContent]),
        ]
    }

    var userCalls: [Call] {
        [
            Route(.get, "/v1/users", users)
                .named(
                    "findUsers", .user,
                    takes: [.text("username"), .ids("ids"), .text("query"), paging],
                    gives: [.ok(.users)], note: "It needs one of username, ids and query."),
            Route(.get, "/v1/users/:user", user)
                .named("getUser", .user, takes: [], gives: [.ok(.user)]),
            Route(.get, "/v1/presence", presence)
                .named(
                    "getPresence", .user, takes: [.ids("users").required],
                    gives: [.ok(.presenceList)]),
        ]
    }

    @Sendable private func register(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (bytes, encoding) = try await wireBody(request)
        let body = try HTTPBodyDecoder.account(bytes, encoding, limits)
        return try await admit(body, request, context)
    }

    @Sendable private func registerGuest(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        try await admit(try await peopleBody(request).guest(), request, context)
    }

    private func admit(
        _ body: Registration, _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        var body = body
        body.network = context.caller.network
        body.mode = node.sockets.facts.rules.registration(for: context.caller)
        let what = body.isGuest ? "guest admitted" : "account made"
        let signedIn = try await audited(what, Audit.name(typed: body.username), context) {
            try await answer { [body] in node.registrations.register(body, answer: $0) }
        }
        return session(request, context, .created, signedIn)
    }

    @Sendable private func checkName(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        var wish = try await peopleBody(request).wishedName()
        wish.network = context.caller.network
        wish.mode = node.sockets.facts.rules.registration(for: context.caller)
        try await answer { [wish] in node.registrations.checkName(of: wish, answer: $0) }
        return Self.noContent
    }

    /// Whether a client should offer to make an account.
    @Sendable private func registration(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let state = try await answer {
            node.registrations.state(from: context.caller.network, answer: $0)
        }
        let setting = node.sockets.facts.rules.registration(for: context.caller)
        return reply(request) {
            $0.registration(
                state.mode(setting: setting), isEmpty: state.isEmpty,
                provider: configuration.provider()?.name)
        }
    }

    /// As below, for somebody who is signed in or has the operator's token; nil notes nothing.
    func audited<Value>(
        _ what: String?, by identity: Identity?, _ context: GatewayContext,
        _ action: () async throws -> Value
    ) async throws -> Value {
        guard let what else { return try await action() }
        return try await audited(what, identity?.user.description, context, action)
    }

    /// Does something with an account and notes it, done or refused.
    func audited<Value>(
        _ what: String, _ user: String?, _ context: GatewayContext,
        _ action: () async throws -> Value
    ) async throws -> Value {
        do {
            let value = try await action()
            audit.note(what, by: user, from: context.caller.address)
            return value
        } catch let error as ServiceError {
            audit.note(what, by: user, from: context.caller.address, refusal: error)
            throw error
        }
    }

    @Sendable private func signIn(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (bytes, encoding) = try await wireBody(request)
        var body = try HTTPBodyDecoder.session(bytes, encoding, limits)
        body.network = context.caller.network
        let name = Audit.name(typed: body.username)
        let signedIn = try await audited("signed in", name, context) {
            try await answer { [body] in node.signIns.signIn(body, answer: $0) }
        }
        return session(request, context, .created, signedIn)
    }

    @Sendable private func refresh(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identityForSetUp(request)
        let token = Self.bearerToken(request) ?? ""
        let renewed = try await answer { node.signIns.refresh(identity, token: token, answer: $0) }
        return session(request, context, .ok, renewed)
    }

    func session(
        _ request: Request, _ context: GatewayContext, _ status: HTTPResponse.Status,
        _ signedIn: SignedIn
    ) -> Response {
        reply(request, status) {
            $0.signedIn(
                signedIn,
                websocketURL: websocketURL(context, of: signedIn.user.id, isSigningIn: true),
                nodes: nodes(context))
        }
    }

    @Sendable private func signOut(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identityForSetUp(request)
        try await audited("signed out", by: identity, context) {
            try await answer { node.signIns.signOut(identity, device: identity.device, answer: $0) }
        }
        return Self.noContent
    }

    @Sendable private func ticket(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let ticket = try await answer { node.signIns.issueTicket(identity, answer: $0) }
        return reply(request) { $0.ticket(ticket.ticket, expiresAtMs: ticket.expiresAtMs) }
    }

    @Sendable private func me(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let users = try await answer {
            node.profiles.users([identity.user], for: identity, answer: $0)
        }
        guard let user = users.first else {
            throw ServiceError(.unauthenticated, "this account is gone")
        }
        let usage = try await answer { node.profiles.usage(of: identity, answer: $0) }
        return reply(request) {
            $0.me(
                user, device: identity.device,
                websocketURL: websocketURL(context, of: identity.user, isSigningIn: false),
                nodes: nodes(context), limits: limits, usage: usage,
                jitsiURL: configuration.jitsiURL, offersEncryption: node.identities.isOffered)
        }
    }

    @Sendable private func updateProfile(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let change = try HTTPBodyDecoder.profile(bytes, encoding, limits)
        var others: Int?
        if change.password != nil {
            others = try await answer { node.signIns.devices(identity, answer: $0) }.count - 1
        }
        let what = change.password == nil ? "profile changed" : "password changed"
        let user = try await audited(what, by: identity, context) {
            try await answer { node.profiles.updateProfile(identity, change, answer: $0) }
        }
        return reply(request) { $0.user(user, signedOutDevices: others) }
    }

    @Sendable private func devices(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let devices = try await answer { node.signIns.devices(identity, answer: $0) }
        return reply(request) { $0.devices(devices) }
    }

    @Sendable private func revokeDevice(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let device: DeviceID = try context.identifier("device")
        try await audited("device signed out", by: identity, context) {
            try await answer { node.signIns.signOut(identity, device: device, answer: $0) }
        }
        return Self.noContent
    }

    @Sendable private func users(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        if query(request, "query") != nil {
            return try await people(request, context) { _ in .findUsers(try listing(request)) }
        }
        // Any shard may have a name.
        let named: [UserID]? = try? identifiers(request, "ids", max: limits.pageMax)
        let scope = named.map { ReadScope.slots($0.map(\.slot)) } ?? .all
        let identity = try await identity(request, reading: scope)
        let found: [UserView]
        if let name = query(request, "username") {
            found = try await answer { node.profiles.user(named: name, for: identity, answer: $0) }
        } else if let ids: [UserID] = try identifiers(request, "ids", max: limits.pageMax) {
            found = try await answer { node.profiles.users(ids, for: identity, answer: $0) }
        } else {
            throw ServiceError(
                .invalidArgument, "username, ids or query: one of these parameters is needed")
        }
        return reply(request) { $0.users(found) }
    }

    @Sendable private func user(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, UserID) = try await identity(request, context, reading: "user")
        let found = try await answer { node.profiles.users([id], for: identity, answer: $0) }
        guard let user = found.first else {
            throw ServiceError(.notFound, "there is no such user")
        }
        return reply(request) { $0.user(user) }
    }

    @Sendable private func presence(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request, reading: .all)
        guard let users: [UserID] = try identifiers(request, "users", max: limits.pageMax) else {
            throw ServiceError(.invalidArgument, "users: is missing")
        }
        let views = try await answer {
            node.presence.presence(of: users, for: identity, answer: $0)
        }
        return reply(request) { $0.presence(views) }
    }
}
