import ChatModel
import Testing

@testable import WireProtocol

@Suite("Frames and bodies survive both encodings")
struct RoundTripTests {
    @Test("every client frame reads back as it was", arguments: WireEncoding.allCases)
    func clientFrames(encoding: WireEncoding) throws {
        for frame in WireSamples.clientFrames {
            let bytes = ClientFrameEncoder.encode(frame, encoding)
            // What only the server fills in isn't sent.
            #expect(try ClientFrameDecoder.decode(bytes, encoding, Limits()) == frame)
        }
    }

    @Test("every server frame reads back as it was", arguments: WireEncoding.allCases)
    func serverFrames(encoding: WireEncoding) throws {
        for (index, frame) in WireSamples.serverFrames.enumerated() {
            let id = index.isMultiple(of: 2) ? "\(index)" : nil
            let bytes = ServerFrameEncoder.encode(frame, id: id, encoding, links: SampleLinks())
            let back = try ServerFrameDecoder.decode(bytes, encoding)
            #expect(back.id == id)
            #expect(back.frame == frame)
        }
    }

    @Test("media comes with the links of the moment", arguments: WireEncoding.allCases)
    func media(encoding: WireEncoding) throws {
        let bytes = ServerFrameEncoder.encode(
            .page(WireSamples.page), id: nil, encoding, links: SampleLinks())
        #expect(bytes.ranges(of: Array("/media/\(WireSamples.blob)?s=1".utf8)).count == 2)
    }

    @Test("HTTP bodies read back as they were", arguments: WireEncoding.allCases)
    func bodies(encoding: WireEncoding) throws {
        let limits = Limits()
        let options: [(String?, String?)] = [(nil, nil), ("", ""), ("Ada", "k7fq-2m9x")]
        for (displayName, invite) in options {
            let account = Registration(
                username: "ada", password: "secret one", displayName: displayName, deviceName: "d",
                invite: invite)
            let bytes = HTTPBodyEncoder.account(account, encoding)
            #expect(try HTTPBodyDecoder.account(bytes, encoding, limits) == account)
        }
        let session = SignInRequest(username: "ada", password: "secret one", deviceName: "")
        #expect(
            try HTTPBodyDecoder.session(
                HTTPBodyEncoder.session(session, encoding), encoding, limits) == session)
        for profile in [
            ProfileRequest(), ProfileRequest(displayName: "", avatar: "", isLastSeenVisible: false),
            ProfileRequest(
                avatar: WireSamples.blob.description, password: "new one 2",
                currentPassword: "secret one", isLastSeenVisible: true),
        ] {
            var wire = WireProfilePatch()
            if let name = profile.displayName { wire.displayName = name }
            if let avatar = profile.avatar { wire.avatar = avatar }
            if let password = profile.password { wire.password = password }
            if let password = profile.currentPassword { wire.currentPassword = password }
            if let isVisible = profile.isLastSeenVisible {
                wire.lastSeenVisibility = isVisible ? .contacts : .nobody
            }
            let bytes = WireCodec.encode(wire, encoding)
            #expect(try HTTPBodyDecoder.profile(bytes, encoding, limits) == profile)
        }
        for body in [
            ChangeRequest.createDirect(peer: WireSamples.peer),
            .createGroup(members: [], title: "", cid: nil),
            .createGroup(members: [WireSamples.peer], title: "three", cid: WireSamples.cid),
        ] {
            let bytes = HTTPBodyEncoder.conversation(body, encoding)
            #expect(try HTTPBodyDecoder.conversation(bytes, encoding, limits) == body)
        }
        for (title, isOpen) in [(nil, true), ("", nil), ("new", false)] as [(String?, Bool?)] {
            var wire = WireConversationPatch()
            if let title { wire.title = title }
            if let isOpen { wire.openHistory = isOpen }
            let bytes = WireCodec.encode(wire, encoding)
            let patch = try HTTPBodyDecoder.conversationPatch(bytes, encoding, limits)
            #expect(
                patch == (title, GroupProfile(), isOpen.map { [GroupRule.openHistory($0)] } ?? []))
        }
        for role in [Role.member, .admin, .owner] {
            #expect(
                try HTTPBodyDecoder.role(HTTPBodyEncoder.role(role, encoding), encoding) == role)
        }
        let (conversation, cid) = (WireSamples.conversation, WireSamples.cid)
        var wire = WireSend()
        wire.cid = cid.description
        wire.set(WireSamples.content)
        let sent = WireCodec.encode(wire, encoding)
        #expect(
            try WireSamples.changes().send(sent, encoding)
                == .send(.conversation(conversation), cid: cid, content: WireSamples.content))
    }

    @Test("HTTP answers read back as they were", arguments: WireEncoding.allCases)
    func answers(encoding: WireEncoding) throws {
        let encoder = HTTPAnswerEncoder(encoding, links: SampleLinks())
        let user = UserView(
            id: WireSamples.user, username: "ada", displayName: "Ada", avatar: "")
        let signedIn = SignedIn(
            user: user, device: WireSamples.device, token: "t", expiresAtMs: 1 << 41)
        let node = NodeView(id: "n1", url: "http://h:1", load: 0.25, isSelf: true)
        let answer = try HTTPAnswerDecoder.signedIn(
            encoder.signedIn(signedIn, websocketURL: "ws://h:1/v1/ws", nodes: [node]), encoding)
        #expect(answer.session == signedIn)
        #expect(answer.websocketURL == "ws://h:1/v1/ws")
        #expect(answer.nodes == [node])

        var view = WireSamples.conversationView
        (view.isOpen, view.isAdminsOnly, view.state.own) = (true, true, WireSamples.own)
        #expect(
            try HTTPAnswerDecoder.conversation(encoder.conversation(view), encoding) == view)
        let listed = encoder.conversations(ListView(items: [view], cursor: "next"))
        let list = try WireCodec.parse(WireConversations.self, listed, encoding)
        #expect(try list.conversations.map(WireViews.conversation) == [view])
        #expect(list.cursor == "next")
        let page = WireSamples.page
        #expect(try HTTPAnswerDecoder.page(encoder.page(page), encoding) == page)
        for results in [WireSamples.results, WireSamples.noResults] {
            let bytes = encoder.results(results)
            #expect(try HTTPAnswerDecoder.results(bytes, encoding) == results)
        }
        let users = try WireCodec.parse(WireUsers.self, encoder.users([user]), encoding)
        #expect(try users.users.map(WireViews.user) == [user])
        let sent = try WireCodec.parse(WireSent.self, encoder.sent(WireSamples.sent), encoding)
        #expect(try WireViews.sent(sent) == WireSamples.sent)
        let presence = PresenceView(user: WireSamples.peer, state: .away, lastSeenMs: 3)
        let all = try WireCodec.parse(WirePresenceList.self, encoder.presence([presence]), encoding)
        #expect(try all.presence.map(WireViews.presence) == [presence])
        let blob = BlobView(
            blob: WireSamples.blob, url: "/media/x", size: 0, type: "image/png",
            contentHash: [UInt8](repeating: 0xAB, count: 32))
        let upload = try WireCodec.parse(WireUpload.self, encoder.upload(blob), encoding)
        #expect(BlobID(upload.blob) == blob.blob && upload.url == blob.url)
        #expect(upload.size == blob.size && upload.type == blob.type)
        #expect(upload.sha256 == String(repeating: "ab", count: 32))
    }

    @Test("a problem reads back, and a bare status still means something")
    func problems() {
        for code in ErrorCode.allCases {
            let error = ServiceError(code, "why", retryAfterMs: code == .rateLimited ? 5 : nil)
            let bytes = HTTPAnswerEncoder.problem(error)
            #expect(HTTPAnswerDecoder.problem(status: code.status, bytes) == error)
            let general = code == .staleKeyEpoch ? .conflict : code
            #expect(HTTPAnswerDecoder.problem(status: code.status, []).code == general)
        }
        #expect(HTTPAnswerDecoder.problem(status: 502, [0x3C]).code == .unavailable)
    }
}
