package import ChatModel
internal import NIOCore
internal import Platform
internal import WireProtocol

/// A signed-in user of a Magpie server.
///
/// ```swift
/// let ada = try await ChatClient.signIn(
///     url: "http://127.0.0.1:8080", username: "ada", password: "correct horse")
/// let room = try await ada.createGroup(title: "birds", members: [grace])
/// try await ada.send("a magpie!", to: room)
/// for await event in ada.events { print(event) }
/// ```
///
/// The client connects at once and comes back by itself after a loss, at another node if need be. A
/// message is repeated until the server has answered; it stands once, whatever breaks in between.
/// Nothing blocks a thread.
public final class ChatClient: Sendable {
    /// The user, as UUID text.
    public let userID: String
    /// The bearer token of this device. The client renews it before it expires.
    public var token: String { currentToken.value }
    /// What happens, from the moment the client was made. For one reader; events that nobody reads
    /// are kept, at most 65,536, the oldest first.
    public let events: AsyncStream<ChatEvent>
    /// Reactions as they happen; the newest 4,096 are kept for one reader. They are not among the
    /// ``events``, since a new case would break programs that switch over those.
    public let reactions: AsyncStream<ChatReactionChange>
    /// Who types where; the newest 256 notices are kept for one reader.
    public let typists: AsyncStream<ChatTyping>
    /// What became of the changes that no call waits for: those that were enqueued, and those that
    /// an earlier run left in the outbox. The newest 65,536 are kept for one reader.
    public var deliveries: AsyncStream<ChatDelivery> { outbox.deliveries }
    /// The URL of the node that has the client's socket; nil while the client is not connected.
    public var node: String? {
        get async { await connection.link()?.address.description }
    }
    /// The URLs that the client can use: those that it was given, and those that it has learned.
    public var nodes: [String] {
        get async { await router.addresses.map(\.description) }
    }

    /// Nil unless the client signed in through `MagpieEncryption`.
    package let encryption: (any ClientEncryption)?

    static let eventsMax = 65_536

    private let currentToken: CurrentToken
    let api: APIClient
    private let router: NodeRouter
    let transfers: FileTransfers
    let connection: ClientConnection
    private let outbox: Outbox
    private let outboxTask: Task<Void, Never>
    private let random: any RandomSource
    private let finish: @Sendable () -> Void

    private init(
        _ entrance: Entrance, _ answer: SignedIn, records: [String: [UInt8]],
        makeEncryption: (ClientParts) -> (any ClientEncryption)?
    ) async {
        let user = answer.user.id
        userID = user.description
        currentToken = CurrentToken(answer.token)
        router = entrance.router
        random = entrance.random
        api = APIClient(router, .binary)
        transfers = FileTransfers(router, token: currentToken, random: random)
        outbox = Outbox()
        let (stream, continuation) = AsyncStream.makeStream(
            of: ChatEvent.self, bufferingPolicy: .bufferingOldest(Self.eventsMax))
        events = stream
        let reacted = AsyncStream.makeStream(
            of: ChatReactionChange.self, bufferingPolicy: .bufferingNewest(4_096))
        reactions = reacted.stream
        let typed = AsyncStream.makeStream(
            of: ChatTyping.self, bufferingPolicy: .bufferingNewest(256))
        typists = typed.stream
        encryption = makeEncryption(
            ClientParts(
                user: user, api: api, token: currentToken, transfers: transfers, random: random,
                loop: entrance.loop))
        let courier = encryption.map { EncryptingCourier($0, on: entrance.loop) }
        let listener = encryption.map {
            DecryptingListener(
                $0, events: continuation, on: entrance.loop, seed: entrance.random.word())
        }
        finish = {
            if let listener { listener.close() } else { continuation.finish() }
            reacted.continuation.finish()
            typed.continuation.finish()
        }
        connection = ClientConnection(
            addresses: entrance.addresses, trust: entrance.trust, token: answer.token,
            options: Entrance.options, on: entrance.loop, random: random
        ) { [outbox, encryption, news = entrance.news.continuation] event in
            encryption?.hear(event)
            outbox.hear(event)
            courier?.hear(event)
            if let item = NodeScout.News(event) { news.yield(item) }
            if let listener {
                listener.hear(event)
            } else if let event = ChatEvent(event) {
                continuation.yield(event)
            }
            if let change = ChatReactionChange(event) { reacted.continuation.yield(change) }
            if let typing = ChatTyping(event) { typed.continuation.yield(typing) }
        }
        outboxTask = outbox.start(
            user: user, store: entrance.store, records: records, connection: connection,
            courier: courier)
        let scout = NodeScout(
            given: entrance.addresses, user: user, token: currentToken, router: router,
            connection: connection, on: entrance.loop, seed: random.word())
        await scout.start(answer, news: entrance.news.stream)
        if !answer.user.isBot { keepTokenFresh(entrance) }
    }

    private func keepTokenFresh(_ entrance: Entrance) {
        // A person's token lasts a day at least, so several attempts may fail.
        entrance.loop.scheduleRepeatedTask(initialDelay: .hours(4), delay: .hours(4)) {
            [weak self] timer in
            guard let self else { return timer.cancel() }
            Task { try? await self.renewToken() }
        }
        // A token without a secret ends when a node is removed. The server gives one with a secret
        // as soon as all its nodes are upgraded.
        entrance.loop.scheduleRepeatedTask(initialDelay: .seconds(30), delay: .seconds(30)) {
            [weak self] timer in
            guard let self, !token.hasPrefix(SignedIn.tokenPrefix) else { return timer.cancel() }
            Task { try? await self.renewToken() }
        }
    }

    deinit {
        _ = connection.close()
        outbox.close()
        if encryption != nil { finish() }
        Task { [router, encryption] in
            await router.close()
            await encryption?.close()
        }
    }

    func renewToken() async throws {
        let token = try await api.send(SignInCalls.refreshSession(), token: token).token
        currentToken.value = token
        connection.setToken(token)
    }

    /// Registers a user and signs in. `url` is `https://HOST[:PORT][/PATH]`, or the same with
    /// `http`. `invite` is the code of an invitation, where the server asks for one. `authority` is
    /// a PEM file with the authorities that may vouch for the server, in place of the system's.
    public static func register(
        url: String, username: String, password: String, displayName: String? = nil,
        invite: String? = nil, authority: String? = nil
    ) async throws(ChatError) -> ChatClient {
        try await register(
            urls: [url], username: username, password: password, displayName: displayName,
            invite: invite, authority: authority)
    }

    /// Registers a user at the first of `urls` that answers. They are nodes of one cluster, or
    /// proxies in front of it. With an `outbox`, unanswered changes outlive the program.
    public static func register(
        urls: [String], username: String, password: String, displayName: String? = nil,
        invite: String? = nil, authority: String? = nil, outbox: (any OutboxStore)? = nil
    ) async throws(ChatError) -> ChatClient {
        try await enter(urls: urls, authority: authority, outbox: outbox) { api in
            try await api.send(
                SignInCalls.createAccount(
                    Registration(
                        username: username, password: password, displayName: displayName,
                        deviceName: "", invite: invite)))
        }
    }

    /// Signs in. `url` and `authority` are as for registering. An account with a second factor
    /// needs `code`: the present one from its authenticator app, or a spare code.
    public static func signIn(
        url: String, username: String, password: String, code: String? = nil,
        authority: String? = nil
    ) async throws(ChatError) -> ChatClient {
        try await signIn(
            urls: [url], username: username, password: password, code: code, authority: authority)
    }

    /// Signs in at the first of `urls` that answers, and sends what the user has left in `outbox`.
    public static func signIn(
        urls: [String], username: String, password: String, code: String? = nil,
        authority: String? = nil,
        outbox: (any OutboxStore)? = nil
    ) async throws(ChatError) -> ChatClient {
        try await enter(urls: urls, authority: authority, outbox: outbox) { api in
            try await api.send(
                SignInCalls.createSession(
                    SignInRequest(
                        username: username, password: password, code: code, deviceName: "")))
        }
    }

    /// Connects as a bot, with the token that `magpie admin bot add` has printed. The other
    /// arguments are as for signing in.
    public static func connect(
        urls: [String], botToken: String, authority: String? = nil, outbox: (any OutboxStore)? = nil
    ) async throws(ChatError) -> ChatClient {
        try await enter(urls: urls, authority: authority, outbox: outbox) { api in
            try await api.session(ofBot: botToken)
        }
    }

    /// Makes the client of the session that `call` opens.
    package static func enter(
        urls: [String], authority: String?, outbox: (any OutboxStore)?,
        _ call: (APIClient) async throws -> SignedIn,
        encryption: (ClientParts) -> (any ClientEncryption)? = { _ in nil }
    ) async throws(ChatError) -> ChatClient {
        let entrance = try Entrance(urls: urls, authority: authority, store: outbox)
        let records = try await entrance.openStore()
        do {
            let answer = try await call(APIClient(entrance.router, .binary))
            if answer.needsSecondFactor { throw ServiceError.secondFactorIsRequired }
            return await ChatClient(entrance, answer, records: records, makeEncryption: encryption)
        } catch {
            await entrance.close()
            throw ChatError(error)
        }
    }

    /// Ends the connection. Calls that wait for an answer fail, but their changes stay in a stored
    /// outbox. The device stays signed in.
    public func close() async {
        try? await connection.close().get()
        outbox.close()
        await outboxTask.value
        await router.close()
        await encryption?.close()
        finish()
    }

    // MARK: Conversations

    /// The direct conversation with a user, opened when it is new.
    public func direct(with user: String) async throws(ChatError) -> String {
        try await create(.createDirect(peer: try id(user, "user")))
    }

    /// Founds a group.
    public func createGroup(
        title: String, members: [String]
    ) async throws(ChatError) -> String {
        var ids: [UserID] = []
        for member in members { ids.append(try id(member, "members")) }
        return try await create(.createGroup(members: ids, title: title, cid: makeID()))
    }

    private func create(_ change: ChangeRequest) async throws(ChatError) -> String {
        let view = try await ask(ConversationCalls.createConversation(change, nil)).view
        return view.state.conversation.description
    }

    /// The replies to a message, newest first. `cursor` is an earlier part's; `limit` is 1…100.
    public func replies(
        to seq: UInt64, in conversation: String, cursor: String? = nil, limit: Int = 20
    ) async throws(ChatError) -> ChatSearchResults {
        let room: ConversationID = try id(conversation, "conversation")
        var query = SearchQuery(text: "", conversation: room, limit: limit, cursor: cursor)
        query.replyTo = seq
        return try await results(of: query)
    }

    /// The Jitsi server for calls, if the operator has named one.
    public func jitsiURL() async throws(ChatError) -> String? {
        try await ask(ProfileCalls.getMe()).jitsiURL
    }

    /// Messages of a conversation in order: those after a position, or the newest ones. Entries
    /// that are no messages are left out, so there may be fewer than `limit` (1…200). Replies in
    /// threads are among them; ``page(of:_:limit:)`` leaves those out.
    public func messages(
        in conversation: String, after seq: UInt64? = nil, limit: Int = 50
    ) async throws(ChatError) -> [ChatMessage] {
        let room: ConversationID = try id(conversation, "conversation")
        let anchor: PageAnchor = seq.map { .after($0) } ?? .newest
        let page = try await ask(PageCalls.listEntries(room, (anchor, limit), true))
        let entries = page.entries.filter { $0.conversation == room }
        return try await read(entries).compactMap { ChatMessage($0) }
    }

    /// Messages that have these words, newest first or by relevance. Words, `"phrases"`, `-not`,
    /// `OR`, `from:`, `in:`, `before:`, `after:`, `on:` and `has:` mean what the protocol says; no
    /// text is an error. `cursor` is an earlier part's; `limit` is 1…100.
    public func search(
        _ text: String, in conversation: String? = nil, byRelevance: Bool = false,
        cursor: String? = nil, limit: Int = 20
    ) async throws(ChatError) -> ChatSearchResults {
        try await search(
            text, languages: [], in: conversation, byRelevance: byRelevance, cursor: cursor,
            limit: limit)
    }

    /// The same, and also finds other forms of the words in some languages, such as
    /// `["de", "en"]`.
    public func search(
        _ text: String, languages: [String], in conversation: String? = nil,
        byRelevance: Bool = false,
        cursor: String? = nil, limit: Int = 20
    ) async throws(ChatError) -> ChatSearchResults {
        var query = SearchQuery(
            text: text, sort: byRelevance ? .relevance : .newest, limit: limit, cursor: cursor)
        query.languages = languages
        if let conversation { query.conversation = try id(conversation, "conversation") }
        return try await results(of: query)
    }

    private func results(of query: SearchQuery) async throws(ChatError) -> ChatSearchResults {
        let view = try await call {
            if let room = query.conversation, try await encryption?.isEncrypted(room) == true {
                throw ServiceError.invalid(
                    "conversation", "is encrypted, so the server cannot search it")
            }
            return try await api.search(query, token: token)
        }
        var hits: [ChatSearchHit] = []
        for hit in view.hits { hits += try await read([hit.entry]).compactMap { .init(hit, $0) } }
        return ChatSearchResults(view, hits: hits)
    }

    func read(_ entries: [Entry]) async throws(ChatError) -> [Reading] {
        try await call { try await encryption?.read(entries) ?? entries.map(Reading.init) }
    }

    // MARK: Messages

    /// Sends a message; returns its position once it stands.
    @discardableResult
    public func send(
        _ text: String, to conversation: String
    ) async throws(ChatError) -> UInt64 {
        try await send(text, files: [], to: conversation)
    }

    /// Sends a message with files, whose text may be empty; returns its position once it stands.
    @discardableResult
    public func send(
        _ text: String, files: [ChatFile], replyTo seq: UInt64? = nil, to conversation: String
    ) async throws(ChatError) -> UInt64 {
        try await change(message(text, files, seq, conversation), files: files)
    }

    /// Puts a message into the outbox without waiting for the server. When this returns, a stored
    /// outbox has the message durably. Its outcome comes in ``deliveries`` under the returned id.
    @discardableResult
    public func enqueue(
        _ text: String, files: [ChatFile] = [], replyTo seq: UInt64? = nil, to conversation: String
    ) async throws(ChatError) -> String {
        try await enqueue(message(text, files, seq, conversation), files: files)
    }

    func enqueue(_ request: MessageRequest, files: [ChatFile]) async throws(ChatError) -> String {
        try await call { try await outbox.enqueue(request, draft(of: request, files)) }
    }

    func message(
        _ text: String, _ files: [ChatFile], _ replyTo: UInt64?, _ conversation: String,
        thread: ThreadLink? = nil
    ) throws(ChatError) -> MessageRequest {
        let content = MessageContent(
            text: text, replyTo: replyTo, media: files.map(\.reference), thread: thread)
        let room: ConversationID = try id(conversation, "conversation")
        try encryption?.check(files, for: room)
        guard encryption != nil || !files.contains(where: \.isEncrypted) else {
            throw ChatError(ServiceError.needsEncryption)
        }
        return .send(.conversation(room), cid: makeID(), content: content)
    }

    private func draft(of request: MessageRequest, _ files: [ChatFile]) -> Draft? {
        guard encryption != nil, request.change.content != nil else { return nil }
        return Draft(writtenMs: LinuxClock().wallMilliseconds(), files: files)
    }

    /// Sends a message that answers an earlier one; returns its position once it stands.
    @discardableResult
    public func reply(
        _ text: String, to seq: UInt64, in conversation: String
    ) async throws(ChatError) -> UInt64 {
        try await send(text, files: [], replyTo: seq, to: conversation)
    }

    /// Gives one's own message another text.
    public func edit(
        _ seq: UInt64, in conversation: String, to text: String
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        _ = try await change(
            .edit(room, target: seq, cid: makeID(), content: MessageContent(text: text)))
    }

    /// Erases one's own message for all.
    public func erase(_ seq: UInt64, in conversation: String) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        _ = try await change(.erase(room, target: seq, cid: makeID()))
    }

    /// Reacts to a message with an emoji, or takes the own reaction away.
    public func react(
        _ emoji: String, to seq: UInt64, in conversation: String, isRemoved: Bool = false
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        let reaction = MessageChange.annotate(seq, .reaction(emoji, isRemoved: isRemoved))
        _ = try await change(MessageRequest(.conversation(room), cid: makeID(), reaction))
    }

    /// Pins a message for all members, unless it is pinned. In groups, admins and owners may.
    public func pin(_ seq: UInt64, in conversation: String) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        _ = try await change(.pin(room, target: seq, cid: makeID(), isRemoved: false))
    }

    /// Unpins a message, if it is pinned.
    public func unpin(_ seq: UInt64, in conversation: String) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        _ = try await change(.pin(room, target: seq, cid: makeID(), isRemoved: true))
    }

    /// The positions of the pinned messages that the user may read, ascending.
    public func pins(in conversation: String) async throws(ChatError) -> [UInt64] {
        let room: ConversationID = try id(conversation, "conversation")
        return try await ask(ConversationCalls.getConversation(room)).pins
    }

    func change(
        _ request: MessageRequest, files: [ChatFile] = []
    ) async throws(ChatError) -> UInt64 {
        try await call { try await outbox.submit(request, draft(of: request, files)) }
    }

    /// Turns whatever `body` throws into a ``ChatError``.
    package func call<Value>(_ body: () async throws -> Value) async throws(ChatError) -> Value {
        do {
            return try await body()
        } catch {
            throw ChatError(error)
        }
    }

    /// Tells the others that everything up to `seq` was read. Lost when the client isn't connected.
    /// The mark stops before an unread message that was locked, since retention could erase it.
    public func markRead(_ seq: UInt64, in conversation: String) throws(ChatError) {
        try markRead(seq, in: conversation, includingThreads: true)
    }

    /// The same, but it can leave the replies unread that stand only in threads.
    public func markRead(
        _ seq: UInt64, in conversation: String, includingThreads: Bool
    ) throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        let last = encryption?.lastReadable(in: room) ?? .max
        guard last > 0 else { return }
        let mark = MarkRequest(
            conversation: room, delivered: nil, read: min(seq, last),
            keepsThreads: !includingThreads)
        connection.notify(.mark([mark]))
    }

    /// Marks everything up to `seq` as read, for a user who has chosen to give up locked messages.
    public func markRead(includingLocked seq: UInt64, in conversation: String) throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        connection.notify(.mark([MarkRequest(conversation: room, delivered: nil, read: seq)]))
    }

    /// Delivers what comes after `seq` without holes, also what came while the client was away.
    public func follow(_ conversation: String, from seq: UInt64) throws(ChatError) {
        connection.follow(try id(conversation, "conversation"), from: seq)
    }

    // MARK: Identifiers

    /// The identifier in the argument of this name.
    package func id<Kind>(_ text: String, _ name: String) throws(ChatError) -> Identifier<Kind> {
        guard let id = Identifier<Kind>(text) else {
            throw ChatError(ServiceError.invalid(name, "is not a UUID"))
        }
        return id
    }

    func makeID() -> ClientMessageID { ClientMessageID(hash: random.bytes(16)) }
}
