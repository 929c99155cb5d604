package import ChatModel

/// New accounts, sessions, tickets and devices.
package enum SignInCalls {
    package static let createAccount = Endpoint<Registration, SignedIn>(
        .post, "/v1/accounts", .anybody, id: "createAccount",
        takes: newAccount, gives: .created(signedIn), or: [.forbidden]
    ).auditedByOutcome { new, _ in
        AuditLine("account made", user: AuditLine.name(typed: new.username))
    }

    package static let createGuest = Endpoint<Registration, SignedIn>(
        .post, "/v1/guests", .anybody, id: "createGuest",
        takes: newGuest, gives: .created(signedIn), or: [.forbidden],
        note: "Only invite, displayName and device count."
    ).audited("guest admitted")

    /// Whether a client should offer to make an account.
    package static let getRegistration = Endpoint<Void, RegistrationState>(
        .get, "/v1/registration", .anybody, id: "getRegistration", takes: .nothing,
        gives: .ok(WireRegistration.self) { state, wire, request in
            let mode = state.mode(setting: request.registration)
            (wire.open, wire.mode, wire.empty) = (mode == .open, mode.rawValue, state.isEmpty)
            if let name = request.providerName { wire.provider = name }
        } read: { wire in
            var state = RegistrationState()
            (state.isEmpty, state.needsInvitation) = (wire.empty, !wire.open)
            return state
        })

    package static let checkUsername = Endpoint<Registration, Void>(
        .post, "/v1/registration/name", .anybody, id: "checkUsername",
        takes: wishedName, gives: .noContent, or: [.forbidden],
        note: "Only username and invite count.")

    package static let createSession = Endpoint<SignInRequest, SignedIn>(
        .post, "/v1/sessions", .anybody, id: "createSession",
        takes: newSession, gives: .created(signedIn), or: [.unauthenticated, .forbidden]
    ).auditedByOutcome { new, _ in
        AuditLine("signed in", user: AuditLine.name(typed: new.username))
    }

    package static let refreshSession = Endpoint<Void, SignedIn>(
        .post, "/v1/sessions/current/refresh", .userInSetUp, id: "refreshSession",
        takes: .nothing, gives: .ok(signedIn)
    ).repeatable()

    package static let deleteSession = Endpoint<Void, Void>(
        .delete, "/v1/sessions/current", .userInSetUp, id: "deleteSession",
        takes: .nothing, gives: .noContent
    ).audited("signed out")

    package static let createTicket = Endpoint<Void, Ticket>(
        .post, "/v1/tickets", .user, id: "createTicket", takes: .nothing,
        gives: .ok(WireTicket.self) { ticket, wire, _ in
            (wire.ticket, wire.expiresAtMs) = (ticket.ticket, ticket.expiresAtMs)
        })

    package static let listDevices = Endpoint<Void, [DeviceView]>(
        .get, "/v1/devices", .user, id: "listDevices", takes: .nothing,
        gives: .ok(WireDevices.self) { devices, wire, _ in
            wire.devices = devices.map { view in
                var device = WireDevice()
                (device.id, device.name) = (view.id.description, view.name)
                device.createdAtMs = view.createdAtMs
                if let usedAtMs = view.usedAtMs { device.usedAtMs = usedAtMs }
                return device
            }
        })

    package static let deleteDevice = Endpoint<DeviceID, Void>(
        .delete, "/v1/devices/:device", .user, id: "deleteDevice",
        takes: InPath.id("device"), gives: .noContent
    ).audited("device signed out")

    static let signedIn = WireForm<SignedIn, WireSignedIn> { session, wire, request in
        wire.user = request.writer.user(session.user)
        (wire.device, wire.token) = (session.device.description, session.token)
        wire.expiresAtMs = session.expiresAtMs
        wire.needsSecondFactor = session.needsSecondFactor
        wire.websocketURL = request.websocketURL(of: session.user.id, isSigningIn: true)
        wire.nodes = request.nodes.map(request.writer.node)
    } read: { wire in
        var session = SignedIn(
            user: try WireViews.user(wire.user),
            device: try FieldReader.identifier(wire.device, "device"), token: wire.token,
            expiresAtMs: wire.expiresAtMs)
        session.needsSecondFactor = wire.needsSecondFactor
        session.directions = Directions(wire.websocketURL, wire.nodes.map(WireViews.node))
        return session
    }

    private static let newAccount = InBody.message(WireNewAccount.self) { wire, request in
        try needCredentials(wire.username, wire.password)
        return Registration(
            username: wire.username, password: wire.password,
            displayName: wire.hasDisplayName
                ? try request.name(wire.displayName, "displayName") : nil,
            deviceName: try request.name(wire.device, "device"),
            invite: wire.hasInvite ? try request.name(wire.invite, "invite") : nil
        ).asked(in: request)
    } write: { (new: Registration, wire) in
        (wire.username, wire.password) = (new.username, new.password)
        if let displayName = new.displayName { wire.displayName = displayName }
        if !new.deviceName.isEmpty { wire.device = new.deviceName }
        if let invite = new.invite { wire.invite = invite }
    }

    private static let newGuest = InBody.message(WireNewAccount.self, ifEmpty: .blank) {
        wire, request in
        guard !wire.displayName.allSatisfy(\.isWhitespace) else {
            throw ServiceError.invalid("displayName", "is missing")
        }
        var guest = Registration(
            username: "", password: "", displayName: wire.displayName,
            deviceName: try request.name(wire.device, "device"),
            invite: try request.name(wire.invite, "invite"))
        guest.isGuest = true
        return guest.asked(in: request)
    }

    private static let wishedName = InBody.message(WireNewAccount.self, ifEmpty: .blank) {
        Registration(
            username: try $1.name($0.username, "username"), password: "", displayName: nil,
            deviceName: "", invite: try $1.name($0.invite, "invite")
        ).asked(in: $1)
    }

    private static let newSession = InBody.message(WireNewSession.self) { wire, request in
        try needCredentials(wire.username, wire.password)
        return SignInRequest(
            username: wire.username, password: wire.password,
            code: wire.hasCode ? try request.name(wire.code, "code") : nil,
            deviceName: try request.name(wire.device, "device"), network: request.network)
    } write: { (new: SignInRequest, wire) in
        (wire.username, wire.password) = (new.username, new.password)
        if let code = new.code { wire.code = code }
        if !new.deviceName.isEmpty { wire.device = new.deviceName }
    }

    private static func needCredentials(_ username: String, _ password: String) throws {
        guard !username.isEmpty else { throw ServiceError.invalid("username", "is missing") }
        guard !password.isEmpty else { throw ServiceError.invalid("password", "is missing") }
    }
}

extension Registration {
    fileprivate func asked(in request: any ServedRequest) -> Registration {
        var asked = self
        (asked.network, asked.mode) = (request.network, request.registration)
        return asked
    }
}
