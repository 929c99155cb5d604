package import ChatModel
internal import Encodings

/// One's own account, other users' profiles, and their presence.
package enum ProfileCalls {
    /// The asker, and what a client must know about the server.
    package struct Me: Equatable, Sendable {
        package let user: UserView
        package let device: DeviceID
        package let usage: Usage
        package let offersEncryption: Bool
        package let offersCalls: Bool
        /// Only clients have these two, since the gateway adds them.
        package var directions = Directions()
        package var jitsiURL: String?

        package init(
            user: UserView, device: DeviceID, usage: Usage, offersEncryption: Bool,
            offersCalls: Bool = false
        ) {
            (self.user, self.device, self.usage) = (user, device, usage)
            (self.offersEncryption, self.offersCalls) = (offersEncryption, offersCalls)
        }
    }

    /// Whom a user looks for.
    package enum UserSelector: Sendable {
        case named(String)
        case ids([UserID])
        case matching(Listing)
    }

    package static let getMe = Endpoint<Void, Me>(
        .get, "/v1/me", .user, id: "getMe", takes: .nothing, gives: me)

    /// After a new password, it also gives the number of devices that were signed out.
    package static let updateMe = Endpoint<ProfileRequest, (UserView, Int?)>(
        .patch, "/v1/me", .user, id: "updateMe", takes: profilePatch,
        gives: .ok(WireUser.self) { changed, wire, request in
            wire = request.writer.user(changed.0)
            if let count = changed.1 { wire.signedOutDevices = UInt32(clamping: count) }
        }
    ).audited { $0.password == nil ? "profile changed" : "password changed" }

    package static let getAccount = Endpoint<Void, AccountView>(
        .get, "/v1/me/account", .user, id: "getAccount", takes: .nothing, gives: .ok(account))

    package static let deleteMe = Endpoint<(password: String, erasesMessages: Bool), Completion>(
        .delete, "/v1/me", .user, id: "deleteMe",
        takes: InBody.message(WireAccountDeletion.self, ifEmpty: .optional) { wire, _ in
            (wire.password, wire.eraseMessages)
        }, gives: completion
    ).audited { $0.erasesMessages ? "account and messages deleted" : "account deleted" }

    package static let findUsers = Endpoint<UserSelector, ListView<UserView>>(
        .get, "/v1/users", .user, id: "findUsers", takes: selector, gives: users,
        note: "It needs one of username, ids and query.")

    package static let getUser = Endpoint<UserID, UserView>(
        .get, "/v1/users/:user", .user, id: "getUser", takes: InPath.user, gives: .ok(user))

    package static let getPresence = Endpoint<[UserID], [PresenceView]>(
        .get, "/v1/presence", .user, id: "getPresence",
        takes: InQuery.users("users").required("users"),
        gives: .ok(WirePresenceList.self) { $1.presence = $0.map($2.writer.presence) })

    private static let user = WireForm<UserView, WireUser>(
        write: { $1 = $2.writer.user($0) }, read: { try WireViews.user($0) })

    static let users = ResponseCodec<ListView<UserView>>.list(\WireUsers.users, of: user)

    static let account = WireForm<AccountView, WireAccount> { view, wire, request in
        wire.user = request.writer.user(view.user)
        (wire.disabled, wire.operator) = (view.isDisabled, view.isOperator)
        (wire.provider, wire.mayInvite) = (view.usesProvider, view.mayInvite)
        if let untilMs = view.guestUntilMs { wire.guestUntilMs = untilMs }
        wire.lastSeenVisibility = view.isLastSeenVisible ? .contacts : .nobody
        (wire.whoMayWrite, wire.whoMayAdd) = (view.writers.wire, view.adders.wire)
        wire.devices = UInt32(clamping: view.devices)
        if let usage = view.usage { wire.usage = WireUsage(usage) }
        wire.openReports = UInt32(clamping: view.openReports)
        wire.secondFactor = view.hasSecondFactor
        wire.encryptionOffered = view.wasOfferedEncryption
    } read: { wire in
        var view = AccountView(
            user: try WireViews.user(wire.user), account: Account(),
            isLastSeenVisible: wire.lastSeenVisibility == .contacts, mayInvite: wire.mayInvite,
            devices: Int(wire.devices))
        (view.isDisabled, view.isOperator) = (wire.disabled, wire.operator)
        (view.usesProvider, view.hasSecondFactor) = (wire.provider, wire.secondFactor)
        view.guestUntilMs = wire.hasGuestUntilMs ? wire.guestUntilMs : nil
        view.writers = Circle(wire.whoMayWrite) ?? .everyone
        view.adders = Circle(wire.whoMayAdd) ?? .everyone
        view.usage = wire.hasUsage ? wire.usage.usage : nil
        view.openReports = Int(wire.openReports)
        view.wasOfferedEncryption = wire.encryptionOffered
        return view
    }

    static let completion = ResponseCodec<Completion>(outputs: [.noContent, .json(202, .object)]) {
        completion, request in
        if completion == .done { return HTTPAnswer(status: 204) }
        let encoding = request.answerEncoding
        return HTTPAnswer(
            status: 202, type: encoding.contentType, body: WireCodec.encode(WireDone(), encoding))
    }

    private static let me = ResponseCodec<Me>.ok(WireMe.self) { me, wire, request in
        (wire.user, wire.device) = (request.writer.user(me.user), me.device.description)
        wire.websocketURL = request.websocketURL(of: me.user.id, isSigningIn: false)
        wire.nodes = request.nodes.map(request.writer.node)
        wire.limits = request.writer.limits(request.limits)
        (wire.calls, wire.jitsiURL) = (me.offersCalls, request.jitsiURL ?? "")
        (wire.encryption, wire.usage) = (me.offersEncryption, WireUsage(me.usage))
    } read: { wire in
        var me = Me(
            user: try WireViews.user(wire.user),
            device: try FieldReader.identifier(wire.device, "device"), usage: wire.usage.usage,
            offersEncryption: wire.encryption, offersCalls: wire.calls)
        me.directions = Directions(wire.websocketURL, wire.nodes.map(WireViews.node))
        me.jitsiURL = wire.jitsiURL.isEmpty ? nil : wire.jitsiURL
        return me
    }

    private static var selector: RequestCodec<UserSelector> {
        let (name, ids) = (InQuery.text("username"), InQuery.users("ids"))
        return RequestCodec(input: .all([name.input, ids.input, InQuery.matching.input])) {
            request, _ in
            if request.query["query"] != nil {
                return .matching(try InQuery.matching.decode(request, []))
            }
            if let name = try name.decode(request, []) { return .named(name) }
            if let ids = try ids.decode(request, []) { return .ids(ids) }
            throw ServiceError(
                .invalidArgument, "username, ids or query: one of these parameters is needed")
        }
    }

    private static var profilePatch: RequestCodec<ProfileRequest> {
        let body = InBody.message(WireProfilePatch.self)
        return RequestCodec(input: body.input) { request, bytes in
            // The parser passes over values that it doesn't know; a wrong one must not mean "keep".
            let isJSON = WireEncoding(contentType: request.header("Content-Type")) != .binary
            let members = isJSON ? JSONMembers(bytes, in: 0..<bytes.count) : nil
            return try change(in: body.decode(request, bytes), request) { names in
                names.contains { members?.has($0, in: bytes) ?? false }
            }
        }
    }

    private static func change(
        in wire: WireProfilePatch, _ request: any ServedRequest, isNamed: ([String]) -> Bool
    ) throws -> ProfileRequest {
        func circle(_ value: WireCircle.Value, _ isSet: Bool, _ names: String...) throws -> Circle?
        {
            guard isSet || isNamed(names) else { return nil }
            if let circle = Circle(value) { return circle }
            throw ServiceError.invalid(names[0], "must be EVERYONE, FRIENDS or NOBODY")
        }
        var change = ProfileRequest()
        if wire.hasLastSeenVisibility || isNamed(["lastSeenVisibility", "last_seen_visibility"]) {
            guard [.contacts, .nobody].contains(wire.lastSeenVisibility) else {
                throw ServiceError.invalid("lastSeenVisibility", "must be CONTACTS or NOBODY")
            }
            change.isLastSeenVisible = wire.lastSeenVisibility == .contacts
        }
        if !wire.avatar.isEmpty {
            let _: BlobID = try FieldReader.identifier(wire.avatar, "avatar")
        }
        if wire.hasAvatar { change.avatar = wire.avatar }
        if wire.hasDisplayName {
            change.displayName = try request.name(wire.displayName, "displayName")
        }
        if wire.hasPassword { change.password = wire.password }
        if wire.hasCurrentPassword { change.currentPassword = wire.currentPassword }
        change.writers = try circle(
            wire.whoMayWrite, wire.hasWhoMayWrite, "whoMayWrite", "who_may_write")
        change.adders = try circle(wire.whoMayAdd, wire.hasWhoMayAdd, "whoMayAdd", "who_may_add")
        if wire.hasEncryptionOffered { change.wasOfferedEncryption = wire.encryptionOffered }
        return change
    }
}

extension WireUsers: WireListPage {}
