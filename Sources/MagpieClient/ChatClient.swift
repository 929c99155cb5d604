internal import ChatModel
internal import NIOCore
internal import NIOPosix
internal import Platform
internal import Synchronization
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
/// The client connects at once and comes back by itself after a loss. A message is repeated until
/// the server has answered; it stands once, whatever breaks in between. Nothing blocks a thread.
public final class ChatClient: Sendable {
    /// The user, as UUID text.
    public let userID: String
    /// The bearer token of this device. The client renews it before it expires.
    public var token: String { currentToken.withLock { $0 } }
    /// What happens, from the moment the client was made. For one reader; events that nobody reads
    /// are kept, at most 65,536, the oldest first.
    public let events: AsyncStream<ChatEvent>
    /// Reactions as they happen; the newest 4,096 are kept for one reader. They are not among the
    /// ``events``, since a new case would break programs that switch over those.
    public let reactions: AsyncStream<ChatReactionChange>

    private let currentToken: Mutex<String>
    private let api: APIClient
    private let http: HTTPClient
    private let connection: ClientConnection
    private let random: any RandomSource
    private let finish: @Sendable () -> Void

    private init(
        _ session: SignedIn, _ address: ServerAddress, _ trust: ServerTrust, _ http: HTTPClient,
        on loop: any EventLoop, _ random: any RandomSource
    ) {
        userID = session.user.id.description
        currentToken = Mutex(session.token)
        api = APIClient(http, .binary)
        self.http = http
        self.random = random
        let (stream, continuation) = AsyncStream.makeStream(
            of: ChatEvent.self, bufferingPolicy: .bufferingOldest(65_536))
        events = stream
        let reacted = AsyncStream.makeStream(
            of: ChatReactionChange.self, bufferingPolicy: .bufferingNewest(4_096))
        reactions = reacted.stream
        finish = {
            continuation.finish()
            reacted.continuation.finish()
        }
        var options = ClientOptions()
        options.isBinary = true
        connection = ClientConnection(
            addresses: [address], trust: trust, token: session.token, options: options, on: loop,
            random: random
        ) { event in
            if let event = ChatEvent(event) { continuation.yield(event) }
            if let change = ChatReactionChange(event) { reacted.continuation.yield(change) }
        }
        connection.start()
        // A token lasts a day at least, so several attempts may fail.
        loop.scheduleRepeatedTask(initialDelay: .hours(4), delay: .hours(4)) { [weak self] timer in
            guard let self else { return timer.cancel() }
            Task { try? await self.renewToken() }
        }
    }

    func renewToken() async throws {
        let token = try await api.refresh(token: token).session.token
        currentToken.withLock { $0 = token }
        connection.setToken(token)
    }

    /// Registers a user and signs in. `url` is `https://HOST[:PORT][/PATH]`, or the same with
    /// `http`. `invite` is the code of an invitation, where the server asks for one. `authority` is
    /// a PEM file with the authorities that may vouch for the server, in place of the system's.
    public static func register(
        url: String, username: String, password: String, displayName: String? = nil,
        invite: String? = nil, authority: String? = nil
    ) async throws(ChatError) -> ChatClient {
        try await enter(url, authority) { api in
            try await api.register(
                Registration(
                    username: username, password: password, displayName: displayName,
                    deviceName: "", invite: invite))
        }
    }

    /// Signs in. `url` and `authority` are as for registering.
    public static func signIn(
        url: String, username: String, password: String, authority: String? = nil
    ) async throws(ChatError) -> ChatClient {
        try await enter(url, authority) { api in
            try await api.signIn(
                SignInRequest(username: username, password: password, deviceName: ""))
        }
    }

    private static func enter(
        _ url: String, _ authority: String?, _ call: (APIClient) async throws -> SignedInAnswer
    ) async throws(ChatError) -> ChatClient {
        guard let address = ServerAddress(url) else {
            throw ChatError(
                ServiceError(.invalidArgument, "url: is not https://HOST[:PORT][/PATH]"))
        }
        let trust: ServerTrust
        do {
            trust = try authority.map { try ServerTrust(authorityFile: $0) } ?? .system
        } catch {
            throw ChatError(
                ServiceError(.invalidArgument, "authority: is no PEM file of certificates"))
        }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let http = HTTPClient(address, trust: trust, on: loop, connectionsMax: 4)
        do {
            let answer = try await call(APIClient(http, .binary))
            return ChatClient(
                answer.session, address, trust, http, on: loop, SystemRandom())
        } catch {
            _ = http.close()
            throw ChatError(error)
        }
    }

    /// Ends the connection; what was not answered fails. The device stays signed in.
    public func close() async {
        try? await connection.close().get()
        try? await http.close().get()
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
        let view = try await call { try await api.createConversation(change, token: token) }
        return view.state.conversation.description
    }

    /// A group's title, picture and description.
    public func group(_ conversation: String) async throws(ChatError) -> ChatGroup {
        let room: ConversationID = try id(conversation, "conversation")
        return ChatGroup(try await call { try await api.conversation(room, token: token) })
    }

    /// Changes a group, as its admins and owners may; nil keeps and empty clears. `avatar` is the
    /// blob id of one of the user's uploads.
    public func updateGroup(
        _ conversation: String, avatar: String? = nil, description: String? = nil
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        let change = GroupProfile(avatar: avatar, description: description)
        try await call { try await api.setProfile(change, of: room, token: token) }
    }

    /// The replies to a message, newest first. `cursor` is an earlier part's; `limit` is 1…100.
    public func replies(
        to seq: UInt64, in conversation: String, cursor: String? = nil, limit: Int = 20
    ) async throws(ChatError) -> ChatSearchResults {
        let room: ConversationID = try id(conversation, "conversation")
        var query = SearchQuery(text: "", conversation: room, limit: limit, cursor: cursor)
        query.replyTo = seq
        return ChatSearchResults(try await call { try await api.search(query, token: token) })
    }

    /// The Jitsi server for calls, if the operator has named one.
    public func jitsiURL() async throws(ChatError) -> String? {
        try await call { try await api.jitsiURL(token: token) }
    }

    /// Messages of a conversation in order: those after a position, or the newest ones. Entries
    /// that are no messages are left out, so there may be fewer than `limit` (1…200).
    public func messages(
        in conversation: String, after seq: UInt64? = nil, limit: Int = 50
    ) async throws(ChatError) -> [ChatMessage] {
        let room: ConversationID = try id(conversation, "conversation")
        let anchor: PageAnchor = seq.map { .after($0) } ?? .newest
        let page = try await call { try await api.page(room, anchor, limit: limit, token: token) }
        return page.entries.compactMap { ChatMessage($0) }
    }

    /// Messages that have these words, newest first or by relevance. Words, `"phrases"`, `-not`,
    /// `OR`, `from:`, `in:`, `before:`, `after:`, `on:` and `has:` mean what the protocol says; no
    /// text is an error. `cursor` is an earlier part's; `limit` is 1…100.
    public func search(
        _ text: String, in conversation: String? = nil, byRelevance: Bool = false,
        cursor: String? = nil, limit: Int = 20
    ) async throws(ChatError) -> ChatSearchResults {
        var query = SearchQuery(
            text: text, sort: byRelevance ? .relevance : .newest, limit: limit, cursor: cursor)
        if let conversation { query.conversation = try id(conversation, "conversation") }
        return ChatSearchResults(try await call { try await api.search(query, token: token) })
    }

    // MARK: Messages

    /// Sends a message; returns its position once it stands.
    @discardableResult
    public func send(
        _ text: String, to conversation: String
    ) async throws(ChatError) -> UInt64 {
        let room: ConversationID = try id(conversation, "conversation")
        return try await change(
            .send(.conversation(room), cid: makeID(), content: MessageContent(text: text)))
    }

    /// Sends a message that answers an earlier one; returns its position once it stands.
    @discardableResult
    public func reply(
        _ text: String, to seq: UInt64, in conversation: String
    ) async throws(ChatError) -> UInt64 {
        let room: ConversationID = try id(conversation, "conversation")
        let content = MessageContent(text: text, replyTo: seq)
        return try await change(.send(.conversation(room), cid: makeID(), content: content))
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
        return try await call { try await api.conversation(room, token: token).pins }
    }

    private func change(_ request: MessageRequest) async throws(ChatError) -> UInt64 {
        try await call { try await connection.submit(request).get().seq }
    }

    private func call<Value>(_ body: () async throws -> Value) async throws(ChatError) -> Value {
        do {
            return try await body()
        } catch {
            throw ChatError(error)
        }
    }

    /// Tells the others that everything up to `seq` was read. Lost when the client isn't connected.
    public func markRead(_ seq: UInt64, in conversation: String) throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        connection.notify(
            .mark([MarkRequest(conversation: room, delivered: nil, read: seq)]))
    }

    /// Delivers what comes after `seq` without holes, also what came while the client was away.
    public func follow(_ conversation: String, from seq: UInt64) throws(ChatError) {
        connection.follow(try id(conversation, "conversation"), from: seq)
    }

    // MARK: Web Push

    /// The key to subscribe with at a push service: a P-256 point in Base64URL.
    public func pushKey() async throws(ChatError) -> String {
        try await call { try await api.pushKey() }
    }

    /// Has messages pushed to this device, in place of an earlier subscription. `p256dh` and `auth`
    /// are the keys of RFC 8291; `page` is what notifications open, by default the server's page.
    /// With `onlyMentions`, a group's messages are pushed only if they mention the user.
    public func subscribeToPush(
        endpoint: String, p256dh: [UInt8], auth: [UInt8], page: String? = nil,
        onlyMentions: Bool = false
    ) async throws(ChatError) {
        var subscription = PushSubscription(
            endpoint: endpoint, publicKey: p256dh, secret: auth, page: page ?? "")
        subscription.wantsOnlyMentions = onlyMentions
        try await call { [subscription] in try await api.setSubscription(subscription, token: token)
        }
    }

    /// Ends this device's subscription, if it has one.
    public func unsubscribeFromPush() async throws(ChatError) {
        try await call { try await api.setSubscription(nil, token: token) }
    }

    /// Returns once the push service has taken a test push for this device.
    public func testPush() async throws(ChatError) {
        try await call { try await api.testPush(token: token) }
    }

    // MARK: Identifiers

    private func id<Kind>(_ text: String, _ name: String) throws(ChatError) -> Identifier<Kind> {
        guard let id = Identifier<Kind>(text) else {
            throw ChatError(ServiceError(.invalidArgument, "\(name): is not a UUID"))
        }
        return id
    }

    private func makeID() -> ClientMessageID { ClientMessageID(hash: random.bytes(16)) }
}
