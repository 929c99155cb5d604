import ChatModel
import MagpieServer
import Routing
import Session
import Synchronization
import WireProtocol

extension FakeNode {
    /// What a call answers that only notes its input. So a test sees that it was let in.
    static let reached = ServiceError(.gone, "the call has reached its handler")

    /// Handlers for the calls that the tests make.
    var routes: Routes {
        var routes = Routes()
        addAccountRoutes(to: &routes)
        addConversationRoutes(to: &routes)
        routes.onAsync(ClusterCalls.removeNode) { _ in }
        routes.onAsync(ClusterCalls.transfer) { _ in }
        note(ClusterCalls.nodes, in: &routes)
        note(ClusterCalls.shards, in: &routes)
        note(ClusterCalls.newKey, in: &routes)
        note(AccountAdminCalls.addAccount, in: &routes)
        note(AccountAdminCalls.disableAccount, in: &routes)
        note(InvitationCalls.inviteFirstAccount, in: &routes)
        note(PeopleCalls.listFriends, in: &routes)
        return routes
    }

    func note<Input, Output>(_ endpoint: Endpoint<Input, Output>, in routes: inout Routes) {
        routes.onAsync(endpoint) { [self] call in
            let input = String(reflecting: call.input)
            state.withLock { $0.inputs.append(input) }
            throw Self.reached
        }
    }

    private static func view(_ user: UserID) -> UserView {
        UserView(id: user, username: "someone", displayName: "Some One", avatar: "")
    }

    private static func signedIn(_ name: String) -> SignedIn {
        SignedIn(
            user: UserView(id: user(name), username: name, displayName: name, avatar: ""),
            device: DeviceID(high: 1, low: 2), token: "good-" + name,
            expiresAtMs: FakeHost.wallMs + 3_600_000)
    }

    private func addAccountRoutes(to routes: inout Routes) {
        routes.onAsync(SignInCalls.createAccount) { call in
            let request = call.input
            if request.username == "taken" { throw ServiceError(.conflict, "username: is taken") }
            guard request.mode == .open || request.invite == "welcome" else {
                throw ServiceError(.permissionDenied, "registration is closed")
            }
            return Self.signedIn(request.username)
        }
        routes.onAsync(SignInCalls.createSession) { [self] call in
            state.withLock { $0.networks.append(call.input.network) }
            guard call.input.password == "right" else {
                throw ServiceError(.rateLimited, "too many tries", retryAfterMs: 1_500)
            }
            return Self.signedIn(call.input.username)
        }
        routes.onAsync(SignInCalls.getRegistration) { _ in RegistrationState() }
        routes.onAsync(SignInCalls.createTicket) { _ in
            Ticket(ticket: "ticket", expiresAtMs: FakeHost.wallMs + 60_000)
        }
        routes.onAsync(SignInCalls.listDevices) {
            [DeviceView(id: $0.identity.device, name: "phone", createdAtMs: 1)]
        }
        routes.onAsync(ProfileCalls.getMe) {
            ProfileCalls.Me(
                user: Self.view($0.user), device: $0.identity.device,
                usage: Usage(usedBytes: 0, quotaBytes: nil), offersEncryption: false)
        }
        routes.onAsync(ProfileCalls.getUser) { Self.view($0.input) }
        routes.onAsync(ProfileCalls.findUsers) { call in
            let ids: [UserID] =
                switch call.input {
                case .ids(let ids): ids
                case .named(let name): [Self.user(name)]
                case .matching: []
                }
            return ListView(items: ids.map(Self.view), cursor: nil)
        }
        routes.onAsync(ProfileCalls.getPresence) {
            $0.input.map { PresenceView(user: $0, state: .online, lastSeenMs: nil) }
        }
    }

    private var conversationView: ConversationView {
        let entries = seen(\.entries)
        let head = EntrySequence(entries.count)
        return ConversationView(
            kind: .group, title: "three", memberCount: 1, members: [], role: .owner,
            state: ChangedView(
                conversation: Self.conversation, head: head, m: head, floor: 1, unread: 0,
                delivered: 0, read: 0, marks: [], last: entries.last, hasLeft: false),
            lastAtMs: 0)
    }

    private func addConversationRoutes(to routes: inout Routes) {
        routes.onAsync(ConversationCalls.createConversation) { [self] _ in (conversationView, true)
        }
        routes.onAsync(ConversationCalls.updateConversation) { [self] _ in conversationView }
        routes.onAsync(ConversationCalls.getConversation) { [self] _ in conversationView }
        routes.onAsync(ConversationCalls.listConversations) { [self] call in
            let (_, cursor, limit) = call.input
            return ListView(items: [conversationView], cursor: cursor ?? "next-\(limit)")
        }
        routes.onAsync(ConversationCalls.listMembers) {
            ListView(items: [MemberView(user: $0.user, role: .owner, joinedSeq: 1)], cursor: nil)
        }
        routes.onAsync(ConversationCalls.listMarks) {
            ListView(items: [MarkView(user: $0.user, delivered: 2, read: 1)], cursor: nil)
        }
        routes.onAsync(ConversationCalls.setMember) { _ in }
        routes.onAsync(ConversationCalls.removeMember) { _ in }
        routes.onAsync(MessageCalls.sendMessage) { [self] call in
            let result = try await answer {
                submit(.message(call.input), by: call.identity, answer: $0)
            }
            guard case .sent(let sent) = result else {
                throw ServiceError(.notFound, "no such conversation")
            }
            return sent
        }
        routes.on(PageCalls.listEntries) { [self] call, answer in
            let (id, (anchor, limit), _) = call.input
            page(id, anchor, limit: limit, for: call.identity, answer: answer)
        }
        routes.on(PageCalls.searchMessages) { [self] in
            search($0.input, for: $0.identity, answer: $1)
        }
    }
}
