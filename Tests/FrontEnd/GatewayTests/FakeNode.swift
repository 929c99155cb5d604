import Bytes
import ChatModel
import FanOut
import Session
import Synchronization

/// A node in memory: enough of ``NodePorts`` to see what the gateway asks and does with answers.
/// Tokens are `good-NAME`; every send is accepted and heard by all attached sockets.
final class FakeNode: SocketPort, RegistrationPort, SignInPort, ProfilePort, PeoplePort,
    OperatorPort, ChangePort, ConversationPort, SearchPort, PresencePort, UploadsPort, DownloadPort,
    BackupPort, ImportPort, ExportPort
{
    struct State {
        var endpoints: [SessionEndpoint] = []
        var cleanDetaches = 0
        var detaches = 0
        var entries: [Entry] = []
        var blobs: [BlobID: (type: String, bytes: [UInt8])] = [:]
        var abandoned = 0
        /// Where the furthest read of a file ended, and from where on reads fail.
        var readEnd: UInt64 = 0
        var damagedFrom = UInt64.max
        var closedBlobs = 0
        var openedBlobs = 0
        /// Links that were opened under the present number stay current; none do under nil.
        var linkEpoch: Int?
        var barrierRefusal: ServiceError?
        var arePagesCached = true
        var cachedReads = 0
        var networks: [String] = []
        var searches: [SearchQuery] = []
        /// How long users are to rest.
        var rests: [UserID: Milliseconds] = [:]
    }

    let facts: NodeFacts
    let state = Mutex(State())
    let links: any MediaLinks = FakeLinks()

    init(
        publicURL: String? = nil, rules: PeopleRules = PeopleRules(),
        change: (inout Limits) -> Void = { _ in }
    ) {
        var limits = Limits()
        change(&limits)
        facts = NodeFacts(
            id: "node-1", epoch: 7, limits: limits, publicURL: publicURL, rules: rules)
    }

    /// Something of what the node saw.
    var ports: NodePorts {
        NodePorts(
            sockets: self, registrations: self, signIns: self, profiles: self, people: self,
            operators: self, changes: self, conversations: self, searches: self, presence: self,
            uploads: self, downloads: self, backups: self, imports: self, exports: self,
            identities: FakeKeys(), keyEpochs: FakeKeys())
    }

    func seen<Value: Sendable>(_ what: (State) -> Value) -> Value {
        state.withLock { what($0) }
    }

    func change(_ body: (inout sending State) -> Void) { state.withLock { body(&$0) } }

    static func user(_ name: String) -> UserID {
        UserID(hash: [UInt8](("user-" + name + "................").utf8))
    }

    static func identity(_ name: String) -> Identity {
        Identity(
            user: user(name), device: DeviceID(high: 1, low: 2),
            expiresAtMs: FakeHost.wallMs + 3_600_000)
    }

    static let conversation = ConversationID(
        high: 0x1234_5678_9ABC_8DEF, low: 0x8000_0000_0000_0001)

    /// Answers from another thread, as the port demands.
    private func reply<Value: Sendable>(
        _ answer: @escaping Answer<Value>, _ result: Result<Value, ServiceError>
    ) {
        Task { answer(result) }
    }

    private func view(_ user: UserID) -> UserView {
        UserView(id: user, username: "someone", displayName: "Some One", avatar: "")
    }

    private func signedIn(_ name: String) -> SignedIn {
        SignedIn(
            user: UserView(id: Self.user(name), username: name, displayName: name, avatar: ""),
            device: DeviceID(high: 1, low: 2), token: "good-" + name,
            expiresAtMs: FakeHost.wallMs + 3_600_000)
    }

    func register(_ request: Registration, answer: @escaping Answer<SignedIn>) {
        guard request.username != "taken" else {
            return reply(answer, .failure(ServiceError(.conflict, "username: is taken")))
        }
        guard request.mode == .open || request.invite == "welcome" else {
            return reply(
                answer, .failure(ServiceError(.permissionDenied, "registration is closed")))
        }
        reply(answer, .success(signedIn(request.username)))
    }

    /// Only `boss` is an operator.
    func people(
        _ request: PeopleRequest, by identity: Identity, answer: @escaping Answer<PeopleAnswer>
    ) {
        var account = Account()
        account.isOperator = identity.user == Self.user("boss")
        let own = AccountView(
            user: view(identity.user), account: account, isLastSeenVisible: true, mayInvite: false,
            devices: 1)
        reply(answer, .success(request == .account ? .account(own) : .done))
    }

    func operate(
        _ request: OperatorRequest, by identity: Identity?, answer: @escaping Answer<PeopleAnswer>
    ) {
        reply(answer, .success(.settings(membersMayInvite: false, defaultGroups: [])))
    }

    func inventory(_ request: InventoryRequest, answer: @escaping Answer<any Encodable & Sendable>)
    {
        reply(answer, .success(ConversationList()))
    }

    func newPassword() -> String { "a fake password" }

    func state(from network: String?, answer: @escaping Answer<RegistrationState>) {
        reply(answer, .success(RegistrationState()))
    }

    func checkName(of request: Registration, answer: @escaping Answer<Void>) {
        reply(answer, .success(()))
    }

    func backUp(_ request: BackupRequest, answer: @escaping Answer<[UInt8]>) {
        reply(answer, .failure(.olderNodes))
    }

    func importBatch(_ request: ImportRequest, answer: @escaping Answer<ImportAnswer>) {
        reply(answer, .failure(.olderNodes))
    }

    func export(
        _ conversation: ConversationID?, for reader: UserID?, by asker: UserID?,
        answer: @escaping Answer<any ExportStream>
    ) {
        reply(answer, .failure(.olderNodes))
    }

    func invitation(
        _ id: InvitationID, from network: String, answer: @escaping Answer<InvitationView>
    ) {
        reply(answer, .failure(.invitationOver))
    }

    func charge(_ user: UserID, microseconds: Int) -> Milliseconds? {
        state.withLock { $0.rests[user] }
    }

    func signIn(_ request: SignInRequest, answer: @escaping Answer<SignedIn>) {
        state.withLock { $0.networks.append(request.network) }
        guard request.password == "right" else {
            return reply(
                answer,
                .failure(ServiceError(.rateLimited, "too many tries", retryAfterMs: 1_500)))
        }
        reply(answer, .success(signedIn(request.username)))
    }

    func refresh(_ identity: Identity, token: String, answer: @escaping Answer<SignedIn>) {
        reply(answer, .success(signedIn("again")))
    }

    func signOut(_ identity: Identity, device: DeviceID, answer: @escaping Answer<Void>) {
        reply(answer, .success(()))
    }

    func issueTicket(_ identity: Identity, answer: @escaping Answer<Ticket>) {
        reply(
            answer, .success(Ticket(ticket: "ticket", expiresAtMs: FakeHost.wallMs + 60_000)))
    }

    func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, answer: @escaping Answer<Identity>
    ) {
        switch proof {
        case .token(let token) where token.hasPrefix("good-"):
            reply(answer, .success(Self.identity(String(token.dropFirst(5)))))
        case .ticket("ticket"):
            reply(answer, .success(Self.identity("ticketed")))
        case .token, .ticket:
            reply(answer, .failure(ServiceError(.unauthenticated, "the token is not valid")))
        }
    }

    func authenticateForSetUp(token: String, answer: @escaping Answer<Identity>) {
        authenticate(.token(token), reading: nil, answer: answer)
    }

    func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>
    ) {
        var user = view(identity.user)
        if let name = request.displayName { user.displayName = name }
        reply(answer, .success(user))
    }

    func submit(
        _ change: ChangeRequest, by identity: Identity, answer: @escaping Answer<CommandResult>
    ) {
        switch change {
        case .message(let message):
            guard let conversation = message.conversation, conversation == Self.conversation,
                let content = message.change.content
            else {
                return reply(
                    answer, .success(.refused(ServiceError(.notFound, "no such conversation"))))
            }
            let entry = append(message.cid, content, by: identity.user)
            reply(
                answer,
                .success(
                    .sent(
                        Sent(
                            conversation: conversation, seq: entry.seq, m: entry.m,
                            atMs: entry.atMs, cid: message.cid, isDuplicate: false))))
            publish(.frame(.entry(entry)))
        case .createDirect, .createGroup:
            reply(answer, .success(.conversation(Self.conversation, isNew: true)))
        default:
            reply(answer, .success(.done))
        }
    }

    static func entry(
        _ seq: EntrySequence, _ content: MessageContent, cid: ClientMessageID? = nil,
        by user: UserID = user("writer")
    ) -> Entry {
        Entry(
            conversation: conversation, seq: seq, m: seq, cid: cid, from: user,
            atMs: FakeHost.wallMs, body: .message(Message(content: content, revision: seq)))
    }

    static func longEntry(_ seq: EntrySequence) -> Entry {
        entry(seq, MessageContent(text: String(repeating: "x", count: 16_000)))
    }

    private func append(_ cid: ClientMessageID, _ content: MessageContent, by: UserID) -> Entry {
        state.withLock { state in
            let entry = Self.entry(UInt64(state.entries.count + 1), content, cid: cid, by: by)
            state.entries.append(entry)
            return entry
        }
    }

    /// Hands an event to every attached socket, one delivery a loop.
    func publish(_ body: EventBody) {
        let event = SharedEvent(body)
        let endpoints = state.withLock { $0.endpoints }
        for endpoint in endpoints {
            endpoint.loop.deliver([Delivery(event: event, slots: [endpoint.slot])])
        }
    }

    func users(
        _ ids: [UserID], for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        reply(answer, .success(ids.map(view)))
    }

    func usage(of identity: Identity, answer: @escaping Answer<Usage>) {
        reply(answer, .success(Usage(usedBytes: 0, quotaBytes: nil)))
    }

    func user(
        named name: String, for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        reply(answer, .success(name == "nobody" ? [] : [view(Self.user(name))]))
    }

    func devices(_ identity: Identity, answer: @escaping Answer<[DeviceView]>) {
        reply(
            answer,
            .success([DeviceView(id: identity.device, name: "phone", createdAtMs: 1)]))
    }

    private func conversationView(_ state: State) -> ConversationView {
        let head = EntrySequence(state.entries.count)
        return ConversationView(
            kind: .group, title: "three", memberCount: 1, members: [], role: .owner,
            state: ChangedView(
                conversation: Self.conversation, head: head, m: head, floor: 1, unread: 0,
                delivered: 0, read: 0, marks: [], last: state.entries.last, hasLeft: false),
            lastAtMs: 0)
    }

    func conversation(
        _ id: ConversationID, for identity: Identity, answer: @escaping Answer<ConversationView>
    ) {
        guard id == Self.conversation else {
            return reply(answer, .failure(ServiceError(.notFound, "no such conversation")))
        }
        reply(answer, .success(state.withLock { conversationView($0) }))
    }

    func conversations(
        for identity: Identity, haveLeft: Bool, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<ConversationView>>
    ) {
        let view = state.withLock { conversationView($0) }
        reply(answer, .success(ListView(items: [view], cursor: cursor ?? "next-\(limit)")))
    }

    func members(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MemberView>>
    ) {
        let member = MemberView(user: identity.user, role: .owner, joinedSeq: 1)
        reply(answer, .success(ListView(items: [member], cursor: nil)))
    }

    func marks(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MarkView>>
    ) {
        let mark = MarkView(user: identity.user, delivered: 2, read: 1)
        reply(answer, .success(ListView(items: [mark], cursor: nil)))
    }

    func reactors(
        to seq: EntrySequence, in id: ConversationID, for identity: Identity, cursor: String?,
        limit: Int, answer: @escaping Answer<ListView<ReactorView>>
    ) {
        reply(answer, .success(ListView(items: [], cursor: nil)))
    }

    func page(
        _ id: ConversationID, part: PagePart, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>
    ) {
        page(id, .newest, limit: limit, for: identity, answer: answer)
    }

    func page(
        _ id: ConversationID, _ anchor: PageAnchor, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>
    ) {
        let entries = state.withLock { $0.entries }.filter { entry in
            switch anchor {
            case .newest, .around: true
            case .before(let seq): entry.seq < seq
            case .after(let seq): entry.seq > seq
            }
        }
        reply(
            answer,
            .success(
                PageView(
                    conversation: id, entries: Array(entries.prefix(limit)), hasMore: false,
                    hasMoreBefore: false, hasMoreAfter: false, floor: 1)))
    }

    func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        func wrap<Value>(_ wrap: @escaping @Sendable (Value) -> SessionAnswer) -> Answer<Value> {
            { answer($0.wrapped(wrap)) }
        }
        switch question {
        case .authenticate(let proof):
            authenticate(proof, reading: nil, answer: wrap { .identity($0) })
        case .changes:
            let none = FeedChanges(changed: [], position: .start, isComplete: true)
            reply(wrap { .changes($0) }, .success(none))
        case .feedPosition: reply(wrap { .feedPosition($0) }, .success(.start))
        case .page(let id, let anchor, let limit, let identity):
            page(id, anchor, limit: limit, for: identity, answer: wrap { .page($0) })
        case .search(let query, let identity):
            search(query, for: identity, answer: wrap { .results($0) })
        case .submit(let change, let identity):
            submit(change, by: identity, answer: wrap { .result($0) })
        case .watch: reply(wrap { .presence($0) }, .success([]))
        }
    }

    func presence(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        reply(
            answer,
            .success(users.map { PresenceView(user: $0, state: .online, lastSeenMs: nil) }))
    }

    /// Finds every entry; the cursor `elsewhere` is not its own.
    func search(
        _ query: SearchQuery, for identity: Identity, answer: @escaping Answer<SearchView>
    ) {
        guard query.cursor != "elsewhere" else {
            return reply(
                answer, .failure(ServiceError(.invalidArgument, "cursor: is not of this server")))
        }
        let entries = state.withLock { state in
            state.searches.append(query)
            return state.entries
        }
        let hits = entries.prefix(query.limit ?? SearchQuery.limitDefault).map {
            SearchHitView(
                entry: $0, snippet: "over here", highlights: [TextSpan(start: 0, length: 4)])
        }
        let hasMore = hits.count < entries.count
        reply(
            answer,
            .success(
                SearchView(
                    hits: hits, cursor: hasMore ? "next" : nil, atLeast: entries.count,
                    isPartial: false, isIndexing: true, isSealedNotSearched: false)))
    }

    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        switch notice {
        case .attach: state.withLock { $0.endpoints.append(endpoint) }
        case .detach(let isClean):
            state.withLock { state in
                state.endpoints.removeAll { $0 == endpoint }
                state.detaches += 1
                if isClean { state.cleanDetaches += 1 }
            }
        case .typing(let id, let identity): publish(.frame(.typing(id, identity.user)))
        case .refreshPresence, .unwatch, .missesProfiles: break
        }
    }

    func beginUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<any UploadPort>
    ) {
        reply(answer, .success(FakeUpload(self, type: request.type)))
    }

    func beginUpload(
        _ request: UploadRequest, token: String, answer: @escaping Answer<any UploadPort>
    ) {
        authenticate(.token(token), reading: .slots([])) { [self] result in
            answer(result.map { _ in FakeUpload(self, type: request.type) })
        }
    }

    // Tests/Outside/files/test_resumable.py tries these with a real node.
    func createUpload(_: UploadRequest, by _: Identity, answer: @escaping Answer<UploadState>) {
        reply(answer, .failure(.diskIsFull))
    }

    func resumeUpload(_: BlobID, by _: Identity, answer: @escaping Answer<any ResumePort>) {
        reply(answer, .failure(.diskIsFull))
    }

    func cancelUpload(_: BlobID, by _: Identity, answer: @escaping Answer<Void>) {
        reply(answer, .failure(.diskIsFull))
    }

    func openBlob(_ access: BlobAccess, answer: @escaping Answer<any BlobPort>) {
        change { $0.openedBlobs += 1 }
        let id: BlobID
        var expiry: Milliseconds?
        switch access {
        case .signed(let link, let signature):
            guard signature == "signed" else {
                return reply(answer, .failure(ServiceError(.permissionDenied, "the URL expired")))
            }
            (id, expiry) = (link.blob, link.expiresAtMs)
        case .user(let blob, _): id = blob
        }
        guard let blob = state.withLock({ $0.blobs[id] }) else {
            return reply(answer, .failure(ServiceError(.notFound, "no such media")))
        }
        let port = FakeBlob(self, id: id, type: blob.type, bytes: blob.bytes, expiresAtMs: expiry)
        reply(answer, .success(port))
    }
}

struct FakeLinks: MediaLinks {
    func url(for blob: BlobID, in place: MediaPlace) -> String {
        "/media/\(blob)?e=\(FakeHost.wallMs + 7_200_000)&s=signed"
    }
}
