import ChatModel
import Fuzz
import Testing
import WireProtocol

@Suite("Wrong input is refused by name")
struct RefusalTests {
    static let c = GoldenLineTests.c
    static let p = GoldenLineTests.p
    static let cid = GoldenLineTests.cid

    /// A good send with one more member.
    private static func send(_ member: String) -> String {
        #"{"id":"7","send":{"conversation":"\#(c)","cid":"\#(cid)","text":"x",\#(member)}}"#
    }

    /// An edit that is good but for its target.
    private static func edit(_ target: String) -> String {
        #"{"id":"7","edit":{"conversation":"\#(c)","target":\#(target),"cid":"\#(cid)"}}"#
    }

    static let rows: [(line: String, field: String)] = [
        (
            #"""
            {"id":"7","send":{"conversation":"nope","cid":"\#(cid)","text":"x"}}
            """#, "send.conversation"
        ),
        (#"{"id":"7","send":{"cid":"\#(cid)","text":"x"}}"#, "send.conversation"),
        (#"{"id":"7","send":{"conversation":"\#(c)","text":"x"}}"#, "send.cid"),
        (#"{"id":"7","send":{"conversation":"\#(c)","cid":5,"text":"x"}}"#, "send.cid"),
        (#"{"id":"7","send":{"conversation":"\#(c)","cid":"\#(cid)","text":["x"]}}"#, "send.text"),
        (#"{"id":"7","send":{"conversation":"\#(c)","cid":"\#(cid)"}}"#, "send.text"),
        (send(#""user":"\#(p)""#), "send"),
        (send(#""replyTo":-1"#), "send.replyTo"),
        (send(#""replyTo":0"#), "send.replyTo"),
        (send(#""mentions":["?"]"#), "send.mentions[0]"),
        (send(#""media":[{"name":"n"}]"#), "send.media[0].blob"),
        (#"{"id":"7","send":"text"}"#, "send"),
        (#"{"id":"7","edit":{"conversation":"\#(c)","cid":"\#(cid)","text":"x"}}"#, "edit.target"),
        (edit(#""18446744073709551616""#), "edit.target"),
        (edit("1.5"), "edit.target"),
        (
            #"""
            {"id":"7","erase":{"conversation":"\#(c)","target":"1","cid":"\#(cid)"}}
            """#, "erase.forAll"
        ),
        (#"{"id":"7","mark":{"marks":[{"read":1}]}}"#, "mark.marks[0].conversation"),
        (#"{"id":"7","mark":{"marks":[{"conversation":"\#(c)","read":"x"}]}}"#, "mark.marks"),
        (#"{"id":"7","pull":{"conversation":"\#(c)","limit":201}}"#, "pull.limit"),
        (#"{"id":"7","pull":{"conversation":"\#(c)","limit":0}}"#, "pull.limit"),
        (#"{"id":"7","pull":{"conversation":"\#(c)","before":1,"after":2}}"#, "pull"),
        (#"{"id":"7","search":"text"}"#, "search"),
        (#"{"id":"7","search":{"q":7}}"#, "search.q"),
        (#"{"id":"7","search":{"conversation":"here"}}"#, "search.conversation"),
        (#"{"id":"7","search":{"from":"ada"}}"#, "search.from"),
        (#"{"id":"7","search":{"beforeMs":-1}}"#, "search.beforeMs"),
        (#"{"id":"7","search":{"afterMs":"soon"}}"#, "search.afterMs"),
        (#"{"id":"7","search":{"has":"image"}}"#, "search.has"),
        (#"{"id":"7","search":{"has":["image","sound"]}}"#, "search.has"),
        (#"{"id":"7","search":{"sort":"best"}}"#, "search.sort"),
        (#"{"id":"7","search":{"limit":0}}"#, "search.limit"),
        (#"{"id":"7","search":{"limit":101}}"#, "search.limit"),
        (#"{"id":"7","search":{"utcOffsetMinutes":1441}}"#, "search.utcOffsetMinutes"),
        (#"{"id":"7","auth":{}}"#, "auth.token"),
        (#"{"id":"7","auth":{"token":""}}"#, "auth.token"),
        (#"{"id":"7","auth":{"token":"t","resume":{"have":{"x":1}}}}"#, "auth.resume.have"),
        (#"{"id":"7","activity":{"active":"yes"}}"#, "activity.active"),
        (#"{"id":"7","typing":{}}"#, "typing.conversation"),
        (#"{"id":"7","ping":{},"activity":{}}"#, "frame"),
        (#"{"id":"7","wave":{"at":"x"}}"#, "frame"),
        (#"{"id":"7","react":{"emoji":"x"}}"#, "react.emoji"),
        (#"{"id":"7","pin":{}}"#, "pin.conversation"),
    ]

    @Test("the field is named and the id kept", arguments: rows)
    func named(row: (line: String, field: String)) {
        let refusal = refusal(of: row.line)
        #expect(refusal?.id == "7")
        #expect(refusal?.error.code == .invalidArgument)
        let detail = refusal?.error.detail ?? ""
        #expect(detail.hasPrefix("\(row.field):"), "\(detail)")
    }

    @Test(
        "what is no object at all is refused without an id",
        arguments: [
            "", "x", "[]", "7", "null ", "{\"id\":\"7\"", "{\"id\":7}", "\u{FEFF}{}", "{}{}",
        ])
    func garbage(line: String) {
        let refusal = refusal(of: line)
        #expect(refusal?.error.code == .invalidArgument)
        #expect(refusal?.id == nil)
    }

    @Test("unknown fields are ignored, and a body of another version without an id too")
    func unknown() throws {
        let line =
            #"{"id":"1","new":{"deep":[[[{}]]]},"typing":{"conversation":"\#(Self.c)","x":null}}"#
        let frame = try ClientFrameDecoder.decode(Array(line.utf8), .json, Limits())
        #expect(frame.body == .typing(WireSamples.conversation))
        let wave = Array(#"{"wave":{"at":"x"}}"#.utf8)
        #expect(try ClientFrameDecoder.decode(wave, .json, Limits()).body == nil)
    }

    @Test("numbers may come as numbers or as text")
    func numbers() throws {
        for number in ["5", "\"5\"", "5.0", "5e0"] {
            let line = #"{"pull":{"conversation":"\#(Self.c)","after":\#(number)}}"#
            let frame = try ClientFrameDecoder.decode(Array(line.utf8), .json, Limits())
            #expect(frame.body == .pull(WireSamples.conversation, .after(5), limit: nil))
        }
    }

    @Test("limits hold at their edge")
    func limits() throws {
        var limits = Limits()
        limits.textBytes = 8
        limits.mentionsPerMessage = 1
        limits.mediaPerMessage = 1
        func send(_ content: MessageContent) -> ErrorCode? {
            let frame = ClientFrame(
                id: "1",
                body: .message(
                    .send(.user(WireSamples.peer), cid: WireSamples.cid, content: content)))
            return refusal(of: ClientFrameEncoder.encode(frame, .binary), .binary, limits)?.error
                .code
        }
        let media = MediaReference(blob: WireSamples.blob, name: "n")
        #expect(send(MessageContent(text: "12345678")) == nil)
        #expect(send(MessageContent(text: "123456789")) == .tooLarge)
        #expect(send(MessageContent(text: "", media: [media])) == nil)
        #expect(send(MessageContent(text: "", media: [media, media])) == .invalidArgument)
        #expect(send(MessageContent(text: "x", mentions: [WireSamples.user])) == nil)
        #expect(
            send(MessageContent(text: "x", mentions: [WireSamples.user, WireSamples.peer]))
                == .invalidArgument)
    }

    @Test("an id has at most 64 bytes")
    func idLength() throws {
        let good = #"{"id":"\#(String(repeating: "i", count: 64))","ping":{}}"#
        #expect(refusal(of: good) == nil)
        let bad = #"{"id":"\#(String(repeating: "i", count: 65))","ping":{}}"#
        #expect(refusal(of: bad)?.id == nil)
        #expect(refusal(of: bad)?.error.code == .invalidArgument)
    }

    @Test("two bodies in one binary frame are refused")
    func twoBodies() {
        let ping = ClientFrameEncoder.encode(ClientFrame(id: "1", body: .ping), .binary)
        let activity = ClientFrameEncoder.encode(
            ClientFrame(id: nil, body: .activity(isActive: true)), .binary)
        let refusal = refusal(of: ping + activity, .binary)
        #expect(refusal?.id == "1")
        #expect(refusal?.error.code == .invalidArgument)
    }

    @Test(
        "an unknown field of a binary frame is no second body",
        arguments: [[0xF8, 0x07, 1], [0xFA, 0x07, 1, 0x61], [0xFD, 0x07, 1, 2, 3, 4]] as [[UInt8]])
    func unknownBesideBody(field: [UInt8]) throws {
        let ping = ClientFrameEncoder.encode(ClientFrame(id: "1", body: .ping), .binary)
        for bytes in [field + ping, ping + field + field] {
            #expect(try ClientFrameDecoder.decode(bytes, .binary, Limits()).body == .ping)
        }
        #expect(refusal(of: ping + field + ping, .binary)?.error.code == .invalidArgument)
    }

    @Test("nesting without end is refused, not followed")
    func nesting() {
        for opening in ["[", "{\"a\":", "[{\"a\":"] {
            let line = "{\"x\":" + String(repeating: opening, count: 20_000)
            #expect(refusal(of: line)?.error.code == .invalidArgument)
        }
    }

    @Test("HTTP bodies name their fields too")
    func bodies() {
        let limits = Limits()
        expect("kind") {
            try ConversationCalls.createConversation.read(bytes(#"{"kind":"CLUB","members":[]}"#))
        }
        expect("members") {
            try ConversationCalls.createConversation.read(bytes(#"{"kind":"DIRECT"}"#))
        }
        expect("role") {
            try ConversationCalls.setMember.read(bytes(#"{"role":"KING"}"#), .json)
        }
        expect("lastSeenVisibility") {
            try ProfileCalls.updateMe.read(bytes(#"{"lastSeenVisibility":"X"}"#))
        }
        expect("username") {
            try SignInCalls.createAccount.read(bytes(#"{"password":"x"}"#))
        }
        expect("invite") {
            let invite = String(repeating: "x", count: limits.nameBytes + 1)
            return try SignInCalls.createAccount.read(
                bytes(#"{"username":"x","password":"x","invite":"\#(invite)"}"#))
        }
        expect("password") {
            try SignInCalls.createSession.read(bytes(#"{"username":"x","password":7}"#))
        }
        expect("Idempotency-Key") {
            try MessageCalls.sendMessage.read(bytes(#"{"text":"x"}"#), idempotencyKey: "soon")
        }
        expect("text") { try MessageCalls.editMessage.read(bytes(#"{"txet":"x"}"#), .json) }
        expect("emoji") { try MessageCalls.addReaction.read([]) }
    }

    @Test("the idempotency key stands in for a missing cid, and a new id for both")
    func idempotencyKey() throws {
        let body = bytes(#"{"text":"x"}"#)
        let keyed = try MessageCalls.sendMessage.read(body, idempotencyKey: Self.cid)
        #expect(keyed.cid == WireSamples.cid)
        #expect(try MessageCalls.sendMessage.read(body).cid == SampleRequest.newID)
    }

    @Test("content types and Accept choose the encoding")
    func encodings() {
        #expect(WireEncoding(contentType: nil) == .json)
        #expect(WireEncoding(contentType: "Application/JSON; charset=utf-8") == .json)
        #expect(WireEncoding(contentType: "application/x-protobuf") == .binary)
        #expect(WireEncoding(contentType: "text/html") == nil)
        #expect(WireEncoding.forAnswer(accept: "*/*", contentType: nil) == .json)
        #expect(
            WireEncoding.forAnswer(accept: "text/x, application/x-protobuf;q=1", contentType: nil)
                == .binary)
        #expect(
            WireEncoding.forAnswer(accept: nil, contentType: "application/x-protobuf") == .binary)
    }

    private func bytes(_ line: String) -> [UInt8] { Array(line.utf8) }

    private func expect<Value>(_ field: String, _ body: () throws -> Value) {
        let error = #expect(throws: ServiceError.self, "\(field)") { try body() }
        #expect(error?.code == .invalidArgument)
        #expect(error?.detail.hasPrefix("\(field):") == true, "\(error?.detail ?? "")")
    }

    private func refusal(of line: String) -> RejectedFrame? { refusal(of: bytes(line), .json) }

    private func refusal(of bytes: [UInt8], _ encoding: WireEncoding, _ limits: Limits = Limits())
        -> RejectedFrame?
    {
        do throws(RejectedFrame) {
            _ = try ClientFrameDecoder.decode(bytes, encoding, limits)
            return nil
        } catch {
            return error
        }
    }
}
