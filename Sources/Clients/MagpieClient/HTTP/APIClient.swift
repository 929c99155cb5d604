package import ChatModel
package import WireProtocol

/// Makes the calls of `/v1/…`. All throw ``ServiceError``: what the server answered, or
/// `unavailable` when it couldn't be reached.
package struct APIClient: Sendable {
    private let http: any HTTPCaller
    private let encoding: WireEncoding

    package init(_ http: any HTTPCaller, _ encoding: WireEncoding = .json) {
        self.http = http
        self.encoding = encoding
    }

    /// Sends the call of an ``Endpoint``, and reads its answer.
    @discardableResult
    package func send<Output>(_ call: ClientCall<Output>, token: String? = nil) async throws
        -> Output
    {
        try call.decode(
            await http.call(HTTPCall(call, token: token, encoding)).successfulBody(), encoding)
    }

    /// The session that a bot's token stands for. It does not expire.
    package func session(ofBot token: String) async throws -> SignedIn {
        let me = try await send(ProfileCalls.getMe(), token: token)
        var session = SignedIn(user: me.user, device: me.device, token: token, expiresAtMs: .max)
        session.directions = me.directions
        return session
    }

    /// Searches, with the words in an envelope, which keeps them out of the logs of proxies.
    package func search(_ query: SearchQuery, token: String) async throws -> SearchView {
        let search = PageCalls.searchMessages(query)
        if let envelope = CallEnvelope(around: search.method, search.target) {
            var call = HTTPCall(search, token: token, encoding)
            (call.method, call.path, call.body) = ("POST", envelope.path, envelope.body)
            let reply = try await http.call(call)
            if !CallEnvelope.isUnknown(status: reply.status, body: reply.body) {
                return try search.decode(reply.successfulBody(), encoding)
            }
        }
        return try await send(search, token: token)
    }
}

extension ChatClient {
    /// Makes an HTTP call as the user.
    @discardableResult
    func ask<Output>(_ request: ClientCall<Output>) async throws(ChatError) -> Output {
        try await call { try await api.send(request, token: token) }
    }
}

extension HTTPCall {
    init<Output>(_ call: ClientCall<Output>, token: String?, _ encoding: WireEncoding) {
        self.init(
            call.method, call.target, token: token, contentType: encoding.contentType,
            body: call.body?(encoding) ?? [])
        isRepeatable = call.isRepeatable
    }
}

extension HTTPReply {
    /// The body of a success; any other answer is thrown as the error that it tells of.
    func successfulBody() throws(ServiceError) -> [UInt8] {
        guard (200..<300).contains(status) else { throw ProblemCodec.decode(status: status, body) }
        return body
    }
}
