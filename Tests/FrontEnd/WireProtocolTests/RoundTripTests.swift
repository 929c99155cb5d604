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
        let options: [(String?, String?)] = [(nil, nil), ("", ""), ("Ada", "k7fq-2m9x")]
        for (displayName, invite) in options {
            let account = Registration(
                username: "ada", password: "secret one", displayName: displayName, deviceName: "d",
                invite: invite)
            #expect(try SignInCalls.createAccount.received(account, encoding) == account)
        }
        let session = SignInRequest(username: "ada", password: "secret one", deviceName: "")
        #expect(
            try SignInCalls.createSession.received(session, encoding) == session)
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
            #expect(try ProfileCalls.updateMe.read(bytes, encoding) == profile)
        }
        for body in [
            ChangeRequest.createDirect(peer: WireSamples.peer),
            .createGroup(members: [], title: "", cid: nil),
            .createGroup(members: [WireSamples.peer], title: "three", cid: WireSamples.cid),
        ] {
            #expect(
                try ConversationCalls.createConversation.received((body, nil), encoding).0 == body)
        }
        for (title, isOpen) in [(nil, true), ("", nil), ("new", false)] as [(String?, Bool?)] {
            var wire = WireConversationPatch()
            if let title { wire.title = title }
            if let isOpen { wire.openHistory = isOpen }
            let bytes = WireCodec.encode(wire, encoding)
            let patch = try ConversationCalls.updateConversation.read(bytes, encoding).1
            #expect(patch.title == title && patch.profile == GroupProfile())
            #expect(patch.rules == isOpen.map { [GroupRule.openHistory($0)] } ?? [])
        }
        for role in [Role.member, .admin, .owner] {
            let member = (WireSamples.conversation, WireSamples.peer, role)
            #expect(try ConversationCalls.setMember.received(member, encoding).2 == role)
        }
        let (conversation, cid) = (WireSamples.conversation, WireSamples.cid)
        var wire = WireSend()
        wire.cid = cid.description
        wire.set(WireSamples.content)
        let sent = WireCodec.encode(wire, encoding)
        #expect(
            try MessageCalls.sendMessage.read(sent, encoding)
                == .send(.conversation(conversation), cid: cid, content: WireSamples.content))
    }

    @Test("HTTP answers read back as they were", arguments: WireEncoding.allCases)
    func answers(encoding: WireEncoding) throws {
        let user = UserView(
            id: WireSamples.user, username: "ada", displayName: "Ada", avatar: "")
        var signedIn = SignedIn(
            user: user, device: WireSamples.device, token: "t", expiresAtMs: 1 << 41)
        let password = AccountAdminCalls.NewPassword(username: "bea", password: "xhsx-hhxt")
        let line = String(
            decoding: AccountAdminCalls.addAccount.answer(password, .json), as: UTF8.self)
        #expect(line == #"{"username":"bea","password":"xhsx-hhxt"}"#)
        let node = NodeView(id: "n1", url: "http://h:1", load: 0.25, isSelf: true)
        let answer = try SignInCalls.createSession.answered(signedIn, encoding)
        signedIn.directions = Directions("ws://h:1/v1/ws", [node])
        #expect(answer == signedIn)

        var view = WireSamples.conversationView
        (view.isOpen, view.isAdminsOnly, view.state.own) = (true, true, WireSamples.own)
        #expect(try ConversationCalls.getConversation.answered(view, encoding) == view)
        let list = ListView(items: [view], cursor: "next")
        #expect(try ConversationCalls.listConversations.answered(list, encoding) == list)
        #expect(try PageCalls.listEntries.answered(WireSamples.page, encoding) == WireSamples.page)
        let items = [WireSamples.page, nil].map {
            InboxItem(mentions: WireSamples.page, threads: $0)
        }
        let reacted = WireSamples.page.entries.map {
            ReactedMessage(
                message: $0, reactors: [ReactorView(user: $0.from, emoji: ["👍"])], moreCount: 2,
                atMs: 9)
        }
        let inbox = InboxView(
            list: ListView(items: items, cursor: "next", isPartial: true), reacted: reacted)
        #expect(try InboxCalls.listInbox.answered(inbox, encoding) == inbox)
        for results in [WireSamples.results, WireSamples.noResults] {
            #expect(try PageCalls.searchMessages.answered(results, encoding) == results)
        }
        let users = ListView(items: [user], cursor: nil, isPartial: true)
        #expect(try ProfileCalls.findUsers.answered(users, encoding) == users)
        #expect(
            try MessageCalls.sendMessage.answered(WireSamples.sent, encoding) == WireSamples.sent)
        let presence = PresenceView(user: WireSamples.peer, state: .away, lastSeenMs: 3)
        let all = try WireCodec.parse(
            WirePresenceList.self, ProfileCalls.getPresence.answer([presence], encoding), encoding)
        #expect(try all.presence.map(WireViews.presence) == [presence])
        let blob = BlobView(
            blob: WireSamples.blob, url: "/media/x", size: 0, type: "image/png",
            contentHash: [UInt8](repeating: 0xAB, count: 32))
        let upload = try WireCodec.parse(
            WireUpload.self, MediaCalls.body(of: blob, encoding), encoding)
        #expect(BlobID(upload.blob) == blob.blob && upload.url == blob.url)
        #expect(upload.size == blob.size && upload.type == blob.type)
        #expect(upload.sha256 == String(repeating: "ab", count: 32))
    }

    @Test("a problem reads back, and a bare status still means something")
    func problems() {
        for code in ErrorCode.allCases {
            let error = ServiceError(code, "why", retryAfterMs: code == .rateLimited ? 5 : nil)
            let bytes = ProblemCodec.encode(error)
            #expect(ProblemCodec.decode(status: code.status, bytes) == error)
            let general = code == .staleKeyEpoch ? .conflict : code
            #expect(ProblemCodec.decode(status: code.status, []).code == general)
        }
        #expect(ProblemCodec.decode(status: 502, [0x3C]).code == .unavailable)
    }
}
