import ChatModel
import Testing

@testable import WireProtocol

@Suite("Encrypted content and the calls about keys")
struct EncryptionTests {
    /// The shortest message. In Base64 it is `AQEB` again and again.
    private let message = [UInt8](repeating: 1, count: 189)
    private let base64 = String(repeating: "AQEB", count: 63)

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test("a send and an edit read back as they were", arguments: WireEncoding.allCases)
    func frames(encoding: WireEncoding) throws {
        let content = MessageContent(text: "", mentions: [WireSamples.peer], encrypted: message)
        for change in [MessageChange.send(content), .edit(5, content)] {
            let request = MessageRequest(
                .conversation(WireSamples.conversation), cid: WireSamples.cid, change)
            let frame = ClientFrame(id: "1", body: .message(request))
            let bytes = ClientFrameEncoder.encode(frame, encoding)
            #expect(try ClientFrameDecoder.decode(bytes, encoding, Limits()) == frame)
        }
    }

    @Test("entries show a lock to clients that know no encryption")
    func entries() throws {
        let content = MessageContent(text: "", encrypted: message)
        let peer = WireSamples.peer
        let lines: [(EntryBody, String)] = [
            (
                .message(Message(content: content, revision: 2)),
                #""message":{"text":"🔒","encrypted":"\#(base64)","revision":"2"}}"#
            ),
            (
                .edit(target: 2, content: content),
                #""edit":{"target":"2","text":"🔒","encrypted":"\#(base64)"}}"#
            ),
            (.encryption(.init(keyEpoch: 3)), #""settings":{"encryption":{"keyEpoch":3}}}"#),
            (
                .encryption(.init(keyEpoch: 3, sharedWith: peer)),
                #""settings":{"encryption":{"keyEpoch":3,"sharedWith":"\#(peer)"}}}"#
            ),
        ]
        for (body, end) in lines {
            let line = text(PushCalls.json(of: WireSamples.entry(2, body), links: SampleLinks()))
            #expect(line.hasSuffix(end), "\(line)")
        }
    }

    @Test("entries and conversations read back", arguments: WireEncoding.allCases)
    func views(encoding: WireEncoding) throws {
        let content = MessageContent(text: "🔒", encrypted: message)
        let bodies: [EntryBody] = [
            .message(Message(content: content, revision: 2)), .edit(target: 2, content: content),
            .encryption(.init(keyEpoch: 3)),
            .encryption(.init(keyEpoch: .max, sharedWith: WireSamples.peer)),
        ]
        var (page, view) = (WireSamples.page, WireSamples.conversationView)
        (page.entries, view.keyEpoch) = (bodies.map { WireSamples.entry(2, $0) }, 3)
        #expect(try PageCalls.listEntries.answered(page, encoding) == page)
        #expect(try ConversationCalls.getConversation.answered(view, encoding) == view)
    }

    @Test("a send with a wrong length or version, or with plain fields, names the field")
    func refusals() {
        let fields = [
            #""encrypted":"AQEB""#: "encrypted",
            #""encrypted":"AgEB\#(base64)""#: "encrypted",
            #""encrypted":"\#(String(repeating: base64, count: 217))""#: "encrypted",
            #""encrypted":"\#(base64)","text":"hi""#: "text",
            #""encrypted":"\#(base64)","replyTo":"1""#: "replyTo",
        ]
        for (members, field) in fields {
            let body = Array(#"{"cid":"\#(WireSamples.cid)",\#(members)}"#.utf8)
            let error = #expect(throws: ServiceError.self) {
                try MessageCalls.sendMessage.read(body, .json)
            }
            #expect(error?.code == .invalidArgument && error?.detail.hasPrefix(field) == true)
        }
        let unbound = #expect(throws: ServiceError.self) {
            try MessageCalls.sendMessage.read(Array(#"{"encrypted":"\#(base64)"}"#.utf8), .json)
        }
        #expect(unbound?.detail.hasPrefix("cid") == true)
    }

    @Test("bodies and answers read back as they were", arguments: WireEncoding.allCases)
    func calls(encoding: WireEncoding) throws {
        let own = OwnIdentity(version: .max, identity: [4, 5], backup: [6])
        let epoch = KeyEpoch(record: [1, 2], keys: [[4], [], [4, 4]])
        let shared = SharedKeys(user: WireSamples.peer, keys: [.init(keyEpoch: 7, key: [4])])
        let others = [UserIdentity(user: WireSamples.peer, identity: [4, 5])]
        let page = KeyEpochPage(keyEpochs: [epoch], hasMore: true)
        let id = WireSamples.conversation
        #expect(try EncryptionCalls.addIdentity.received(own, encoding) == own)
        #expect(try EncryptionCalls.beginKeyEpoch.received((id, epoch), encoding).1 == epoch)
        #expect(
            try EncryptionCalls.shareKeys.received((id, shared), encoding).1 == shared)
        #expect(
            try EncryptionCalls.listOwnIdentities.answered([own], encoding) == [own])
        #expect(try EncryptionCalls.listIdentities.answered(others, encoding) == others)
        #expect(try EncryptionCalls.listKeyEpochs.answered(page, encoding) == page)
    }

    @Test("the calls have the names of the format page")
    func names() {
        let peer = WireSamples.peer
        let own = OwnIdentity(version: 1, identity: [4], backup: [6])
        let page = KeyEpochPage(keyEpochs: [KeyEpoch(record: [1], keys: [[4]])], hasMore: false)
        let shared = SharedKeys(user: peer, keys: [.init(keyEpoch: 7, key: [4])])
        #expect(
            text(EncryptionCalls.listOwnIdentities.answer([own], .json))
                == #"{"identities":[{"version":1,"identity":"BA==","backup":"Bg=="}]}"#)
        #expect(
            text(
                EncryptionCalls.listIdentities.answer(
                    [UserIdentity(user: peer, identity: [4])], .json))
                == #"{"identities":[{"user":"\#(peer)","identity":"BA=="}]}"#)
        #expect(
            text(EncryptionCalls.listKeyEpochs.answer(page, .json))
                == #"{"keyEpochs":[{"record":"AQ==","keys":["BA=="]}],"more":false}"#)
        #expect(
            text(EncryptionCalls.shareKeys(WireSamples.conversation, shared).body?(.json) ?? [])
                == #"{"user":"\#(peer)","keys":[{"keyEpoch":7,"key":"BA=="}]}"#)
    }
}
