internal import Bytes
package import ChatModel
import Encodings
package import WireProtocol

/// The calls of `/v1/…` that a client makes. All throw ``ServiceError``: what the server answered,
/// or `unavailable` when it couldn't be reached.
package struct APIClient: Sendable {
    private let http: any HTTPCaller
    let encoding: WireEncoding

    /// Calls over `http`.
    package init(_ http: any HTTPCaller, _ encoding: WireEncoding = .json) {
        self.http = http
        self.encoding = encoding
    }

    /// Registers a user and signs them in.
    package func register(_ body: Registration) async throws -> SignedInAnswer {
        let bytes = try await call(
            "POST", "/v1/accounts", body: HTTPBodyEncoder.account(body, encoding))
        return try HTTPAnswerDecoder.signedIn(bytes, encoding)
    }

    /// Signs in.
    package func signIn(_ body: SignInRequest) async throws -> SignedInAnswer {
        let bytes = try await call(
            "POST", "/v1/sessions", body: HTTPBodyEncoder.session(body, encoding))
        return try HTTPAnswerDecoder.signedIn(bytes, encoding)
    }

    /// A new token for the device.
    package func refresh(token: String) async throws -> SignedInAnswer {
        let bytes = try await call(
            "POST", "/v1/sessions/current/refresh", token: token, isRepeatable: true)
        return try HTTPAnswerDecoder.signedIn(bytes, encoding)
    }

    /// The session that a bot's token stands for.
    package func session(ofBot token: String) async throws -> SignedInAnswer {
        let bytes = try await call("GET", "/v1/me", token: token)
        return try HTTPAnswerDecoder.session(me: bytes, encoding, token: token)
    }

    /// Who the caller is, and which nodes there are.
    package func me(token: String) async throws -> MeAnswer {
        try HTTPAnswerDecoder.me(try await call("GET", "/v1/me", token: token), encoding)
    }

    /// Opens a conversation, or finds the one that is there.
    package func createConversation(
        _ change: ChangeRequest, token: String
    ) async throws -> ConversationView {
        // The id of a conversation is made from its two members, or from the cid of a group.
        let isRepeatable = if case .createGroup(_, _, nil) = change { false } else { true }
        let bytes = try await call(
            "POST", "/v1/conversations", token: token,
            body: HTTPBodyEncoder.conversation(change, encoding), isRepeatable: isRepeatable)
        return try HTTPAnswerDecoder.conversation(bytes, encoding)
    }

    /// Adds a member, or changes one's role.
    package func putMember(
        _ user: UserID, role: Role, in conversation: ConversationID, token: String
    ) async throws {
        _ = try await call(
            "PUT", "/v1/conversations/\(conversation)/members/\(user)", token: token,
            body: HTTPBodyEncoder.role(role, encoding))
    }

    /// Removes a member. Callers who name themselves leave.
    package func removeMember(
        _ user: UserID, from conversation: ConversationID, token: String
    ) async throws {
        _ = try await call(
            "DELETE", "/v1/conversations/\(conversation)/members/\(user)", token: token)
    }

    /// A part of the caller's conversations. `cursor` is an earlier part's.
    package func conversations(
        cursor: String?, token: String
    ) async throws -> ListView<ConversationView> {
        let query = cursor.map { "?cursor=" + PercentEncoding.encode($0) } ?? ""
        let bytes = try await call("GET", "/v1/conversations" + query, token: token)
        return try HTTPAnswerDecoder.conversations(bytes, encoding)
    }

    /// One conversation.
    package func conversation(
        _ id: ConversationID, token: String
    ) async throws -> ConversationView {
        let bytes = try await call("GET", "/v1/conversations/\(id)", token: token)
        return try HTTPAnswerDecoder.conversation(bytes, encoding)
    }

    /// A page of entries, with or without the replies that stand only in threads.
    package func page(
        _ conversation: ConversationID, _ anchor: PageAnchor, limit: Int = 200,
        hasReplies: Bool = true, token: String
    ) async throws -> PageView {
        let path = "/v1/conversations/\(conversation)/entries?"
        return try await page(
            at: hasReplies ? path : path + "replies=false&", anchor, limit: limit, token: token)
    }

    /// A page of the thread that a message begins or belongs to.
    func thread(
        _ seq: EntrySequence, in conversation: ConversationID, _ anchor: PageAnchor, limit: Int,
        token: String
    ) async throws -> PageView {
        let path = "/v1/conversations/\(conversation)/threads/\(seq)?"
        return try await page(at: path, anchor, limit: limit, token: token)
    }

    private func page(
        at path: String, _ anchor: PageAnchor, limit: Int, token: String
    ) async throws -> PageView {
        let query =
            switch anchor {
            case .newest: ""
            case .before(let seq): "before=\(seq)&"
            case .after(let seq): "after=\(seq)&"
            case .around(let seq): "around=\(seq)&"
            }
        let bytes = try await call("GET", "\(path)\(query)limit=\(limit)", token: token)
        return try HTTPAnswerDecoder.page(bytes, encoding)
    }

    /// Moves the caller's mark in a thread, or says whether they follow it; nil keeps.
    func markThread(
        _ seq: EntrySequence, in conversation: ConversationID, read: EntrySequence?,
        isFollowing: Bool?, token: String
    ) async throws {
        _ = try await call(
            "PATCH", "/v1/conversations/\(conversation)/threads/\(seq)", token: token,
            body: HTTPBodyEncoder.thread(read: read, isFollowing: isFollowing, encoding),
            isRepeatable: true)
    }

    /// Messages that are as asked.
    package func search(
        _ query: SearchQuery, token: String
    ) async throws -> SearchView {
        let path = HTTPBodyEncoder.searchPath(query)
        if let envelope = CallEnvelope(around: "GET", path) {
            var call = HTTPCall(
                "POST", envelope.path, token: token, contentType: encoding.contentType,
                body: envelope.body)
            call.isRepeatable = true
            let reply = try await http.call(call)
            if reply.status != CallEnvelope.unknownStatus {
                return try HTTPAnswerDecoder.results(try reply.successfulBody(), encoding)
            }
        }
        let bytes = try await call("GET", path, token: token)
        return try HTTPAnswerDecoder.results(bytes, encoding)
    }

    /// Changes a group's picture or description.
    package func setProfile(_ change: GroupProfile, of id: ConversationID, token: String)
        async throws
    {
        _ = try await call(
            "PATCH", "/v1/conversations/\(id)", token: token,
            body: HTTPBodyEncoder.profile(change, encoding))
    }

    /// The server for calls, if there is one.
    package func jitsiURL(token: String) async throws -> String? {
        try HTTPAnswerDecoder.jitsiURL(try await call("GET", "/v1/me", token: token), encoding)
    }

    /// The VAPID key.
    package func pushKey() async throws -> String {
        try HTTPAnswerDecoder.pushKey(try await call("GET", "/v1/push-key"), encoding)
    }

    /// Gives the device its push subscription, or ends it.
    package func setSubscription(_ subscription: PushSubscription?, token: String) async throws {
        _ = try await call(
            subscription == nil ? "DELETE" : "POST", "/v1/push-subscriptions", token: token,
            body: subscription.map { HTTPBodyEncoder.subscription($0, encoding) } ?? [])
    }

    /// Has a test push sent to the device.
    package func testPush(token: String) async throws {
        _ = try await call("POST", "/v1/push-subscriptions/test", token: token)
    }

    func call(
        _ method: String, _ path: String, token: String? = nil, body: [UInt8] = [],
        isRepeatable: Bool = false
    ) async throws -> [UInt8] {
        var call = HTTPCall(
            method, path, token: token, contentType: encoding.contentType, body: body)
        if isRepeatable { call.isRepeatable = true }
        return try await http.call(call).successfulBody()
    }
}

extension HTTPReply {
    /// The body of a success; any other answer is thrown as the error that it tells of.
    func successfulBody() throws(ServiceError) -> [UInt8] {
        guard (200..<300).contains(status) else {
            throw HTTPAnswerDecoder.problem(status: status, body)
        }
        return body
    }
}
