internal import Bytes
package import ChatModel
import Encodings
internal import FoundationEssentials

/// Bodies of HTTP requests, to bytes: the client's side.
package enum HTTPBodyEncoder {
    /// `POST /v1/accounts`.
    package static func account(_ body: Registration, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireNewAccount()
        wire.username = body.username
        wire.password = body.password
        if let displayName = body.displayName { wire.displayName = displayName }
        if !body.deviceName.isEmpty { wire.device = body.deviceName }
        if let invite = body.invite { wire.invite = invite }
        return WireCodec.encode(wire, encoding)
    }

    /// `POST /v1/sessions`.
    package static func session(_ body: SignInRequest, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireNewSession()
        if let code = body.code { wire.code = code }
        wire.username = body.username
        wire.password = body.password
        if !body.deviceName.isEmpty { wire.device = body.deviceName }
        return WireCodec.encode(wire, encoding)
    }

    /// `POST /v1/conversations`, for a change that creates one.
    package static func conversation(_ change: ChangeRequest, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireNewConversation()
        switch change {
        case .createDirect(let peer):
            wire.kind = .direct
            wire.members = [peer.description]
        case .createGroup(let members, let title, let cid):
            wire.kind = .group
            wire.members = members.map(\.description)
            if !title.isEmpty { wire.title = title }
            if let cid { wire.cid = cid.description }
        default: preconditionFailure("a change that creates no conversation")
        }
        return WireCodec.encode(wire, encoding)
    }

    /// `PUT /v1/conversations/{id}/members/{userId}`.
    package static func role(_ role: Role, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireMemberPut()
        wire.role = role.wire
        return WireCodec.encode(wire, encoding)
    }

    /// `PATCH /v1/conversations/{id}`, for the picture and the description.
    package static func profile(_ change: GroupProfile, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireConversationPatch()
        if let avatar = change.avatar { wire.avatar = avatar }
        if let description = change.description { wire.description_p = description }
        return WireCodec.encode(wire, encoding)
    }

    /// `PATCH /v1/conversations/{id}/threads/{seq}`; nil keeps.
    package static func thread(
        read: EntrySequence?, isFollowing: Bool?, _ encoding: WireEncoding
    ) -> [UInt8] {
        var wire = WireThreadPatch()
        if let read { wire.read = read }
        if let isFollowing { wire.following = isFollowing }
        return WireCodec.encode(wire, encoding)
    }

    /// `POST /v1/push-subscriptions`.
    package static func subscription(_ body: PushSubscription, _ encoding: WireEncoding) -> [UInt8]
    {
        var wire = WirePushSubscription()
        wire.endpoint = body.endpoint
        wire.keys.p256Dh = Data(body.publicKey)
        wire.keys.auth = Data(body.secret)
        wire.page = body.page
        wire.onlyMentions = body.wantsOnlyMentions
        return WireCodec.encode(wire, encoding)
    }

    /// Path and query of `GET /v1/search`.
    package static func searchPath(_ query: SearchQuery) -> String {
        var fields = [("q", SearchFields.cut(query.text))]
        if let conversation = query.conversation {
            fields.append(("conversation", conversation.description))
        }
        if let from = query.from { fields.append(("from", from.description)) }
        if let replyTo = query.replyTo { fields.append(("replyTo", String(replyTo))) }
        if let beforeMs = query.beforeMs { fields.append(("beforeMs", String(beforeMs))) }
        if let afterMs = query.afterMs { fields.append(("afterMs", String(afterMs))) }
        for has in SearchHas.allCases where query.has.contains(has) {
            fields.append(("has", has.rawValue))
        }
        if query.sort != .newest { fields.append(("sort", query.sort.rawValue)) }
        if let limit = query.limit { fields.append(("limit", String(limit))) }
        if let cursor = query.cursor { fields.append(("cursor", cursor)) }
        if !query.languages.isEmpty {
            fields.append(("languages", query.languages.joined(separator: ",")))
        }
        if query.utcOffsetMinutes != 0 {
            fields.append(("utcOffsetMinutes", String(query.utcOffsetMinutes)))
        }
        return "/v1/search?"
            + fields.map { "\($0.0)=\(PercentEncoding.encode($0.1))" }.joined(separator: "&")
    }
}

/// A session as a server opened it.
package struct SignedInAnswer: Equatable, Sendable {
    /// Who, on which device, with which token.
    package let session: SignedIn
    /// Where to open sockets.
    package let websocketURL: String
    /// The cluster's nodes.
    package let nodes: [NodeView]
}

/// What `GET /v1/me` says about the caller and the cluster.
package struct MeAnswer: Equatable, Sendable {
    /// Whose token it was.
    package let user: UserID
    /// Where to open sockets.
    package let websocketURL: String
    /// The nodes that are ready.
    package let nodes: [NodeView]
}

/// Answers to HTTP requests, from bytes: the client's side. Wrong shapes throw `invalid_argument`
/// with the name of the field.
package enum HTTPAnswerDecoder {
    /// Accounts, sessions, refresh.
    package static func signedIn(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> SignedInAnswer {
        let wire = try FieldReader.parse(WireSignedIn.self, bytes, encoding, what: "answer")
        var session = SignedIn(
            user: try WireViews.user(wire.user),
            device: try FieldReader.identifier(wire.device, "device"), token: wire.token,
            expiresAtMs: wire.expiresAtMs)
        session.needsSecondFactor = wire.needsSecondFactor
        return SignedInAnswer(
            session: session,
            websocketURL: wire.websocketURL, nodes: wire.nodes.map(WireViews.node))
    }

    /// `GET /v1/me`.
    package static func me(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> MeAnswer {
        let wire = try FieldReader.parse(WireMe.self, bytes, encoding, what: "answer")
        return MeAnswer(
            user: try FieldReader.identifier(wire.user.id, "user.id"),
            websocketURL: wire.websocketURL, nodes: wire.nodes.map(WireViews.node))
    }

    /// The same, as the session of a token that does not expire.
    package static func session(
        me bytes: [UInt8], _ encoding: WireEncoding, token: String
    ) throws(ServiceError) -> SignedInAnswer {
        let wire = try FieldReader.parse(WireMe.self, bytes, encoding, what: "answer")
        return SignedInAnswer(
            session: SignedIn(
                user: try WireViews.user(wire.user),
                device: try FieldReader.identifier(wire.device, "device"), token: token,
                expiresAtMs: .max),
            websocketURL: wire.websocketURL, nodes: wire.nodes.map(WireViews.node))
    }

    /// One conversation.
    package static func conversation(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> ConversationView {
        try WireViews.conversation(
            try FieldReader.parse(WireConversation.self, bytes, encoding, what: "answer"))
    }

    /// `GET /v1/conversations`.
    package static func conversations(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> ListView<ConversationView> {
        let wire = try FieldReader.parse(WireConversations.self, bytes, encoding, what: "answer")
        return ListView(
            items: try wire.conversations.map(WireViews.conversation),
            cursor: wire.cursor.isEmpty ? nil : wire.cursor, isPartial: wire.partial)
    }

    /// A page of entries.
    package static func page(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> PageView {
        try WireViews.page(
            try FieldReader.parse(WirePage.self, bytes, encoding, what: "answer"))
    }

    /// What a search found.
    package static func results(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> SearchView {
        try WireViews.results(
            try FieldReader.parse(WireResults.self, bytes, encoding, what: "answer"))
    }

    /// The Jitsi server in `GET /v1/me`.
    package static func jitsiURL(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> String? {
        let url = try FieldReader.parse(WireMe.self, bytes, encoding, what: "answer").jitsiURL
        return url.isEmpty ? nil : url
    }

    /// The VAPID key.
    package static func pushKey(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> String {
        try FieldReader.parse(WirePushKey.self, bytes, encoding, what: "answer").publicKey
    }

    /// What an answer that isn't a success says; the status decides when the body says nothing.
    package static func problem(status: Int, _ bytes: [UInt8]) -> ServiceError {
        if let wire = try? WireCodec.parse(WireProblem.self, bytes, .json),
            let code = ErrorCode(rawValue: wire.code)
        {
            return ServiceError(
                code, wire.detail, retryAfterMs: wire.hasRetryAfterMs ? wire.retryAfterMs : nil)
        }
        let code = ErrorCode.allCases.first { $0.status == status }
        return ServiceError(
            code ?? (status >= 500 ? .unavailable : .internal), "answered with status \(status)")
    }
}
