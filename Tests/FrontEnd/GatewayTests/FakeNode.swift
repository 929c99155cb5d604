import Bytes
import ChatModel
import FanOut
import Session
import Synchronization

/// A node in memory: enough of ``NodePorts`` to see what the gateway asks and does with answers.
/// Tokens are `good-NAME`; every send is accepted and heard by all attached sockets.
final class FakeNode: SocketPort, Authenticator, UploadsPort, DownloadPort, ExportPort {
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
        var lastReadBytes = 0
        var networks: [String] = []
        var searches: [SearchQuery] = []
        var inputs: [String] = []
        /// How long users are to rest.
        var rests: [UserID: Milliseconds] = [:]
        /// If set, changes from sockets get no answer, and gather here.
        var unanswered: [@Sendable (SessionAnswer) -> Void]?
    }

    let facts: NodeFacts
    let state = Mutex(State())
    let budget: BacklogBudget
    let links: any MediaLinks = FakeLinks()

    init(
        publicURL: String? = nil, rules: PeopleRules = PeopleRules(),
        budgetBytes: Int = 256 << 20, change: (inout Limits) -> Void = { _ in }
    ) {
        budget = BacklogBudget(bytes: budgetBytes)
        var limits = Limits()
        change(&limits)
        facts = NodeFacts(
            id: "node-1", epoch: 7, limits: limits, publicURL: publicURL, rules: rules)
    }

    /// Something of what the node saw.
    var ports: NodePorts {
        NodePorts(
            sockets: self, authenticator: self, uploads: self, downloads: self, exports: self,
            budget: budget)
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

    /// Only `boss` is an operator.
    func isOperator(_ identity: Identity, answer: @escaping Answer<Bool>) {
        reply(answer, .success(identity.user == Self.user("boss")))
    }

    func export(
        _ conversation: ConversationID?, for reader: UserID?, by asker: UserID?,
        answer: @escaping Answer<any ExportStream>
    ) {
        reply(answer, .failure(.olderNodes))
    }

    func charge(_ user: UserID, microseconds: Int) -> Milliseconds? {
        state.withLock { $0.rests[user] }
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
            if state.withLock({ $0.unanswered?.append(answer) }) != nil { return }
            submit(change, by: identity, answer: wrap { .result($0) })
        case .watch: reply(wrap { .presence($0) }, .success([]))
        }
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
        case .typing(let id, let identity, let thread):
            publish(.frame(.typing(id, identity.user, thread: thread)))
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
