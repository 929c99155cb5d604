import Bytes
import ChatModel
import Fuzz
import Testing

@testable import WireProtocol

@Suite struct DirectCodecTests {
    @Test("The direct decoder takes the frames that clients usually send")
    func usual() {
        for seed in FuzzFrames.seeds {
            #expect(
                FuzzFrames.clientFrame(seed) == .accepted,
                "\(String(decoding: seed, as: UTF8.self))")
        }
    }

    @Test("The direct decoder leaves what is missing, repeated or too long to SwiftProtobuf")
    func unusual() {
        let id = #""\#(UserID(high: 1, low: 2))""#
        let frames = [
            "{}", #"{"ping":{}}}"#, #"{"ping":{,}}"#, #"{"ping":{"new":1}}"#, #"{"ping":null}"#,
            #"{"ping":{},"ping":{}}"#, #"{"watch":{},"unwatch":{}}"#, #"{"typing":{}}"#,
            #"{"typing":{"conversation":\#(id),"conversation":\#(id)}}"#, #"{"send":{}}"#,
            #"{"watch":{"users":[""]}}"#, #"{"watch":{"users":[\#(id),\#(id),\#(id)]}}"#,
            #"{"unwatch":{"conversations":[\#(id),\#(id)],"conversations":[\#(id)]}}"#,
        ]
        for frame in frames {
            #expect(FuzzFrames.clientFrame(Array(frame.utf8)) == .refused, "\(frame)")
        }
    }

    @Test("What the direct decoder takes, SwiftProtobuf reads alike", arguments: 1...4)
    func decoding(seed: UInt64) {
        let seeds = FuzzFrames.seeds
        var mutator = FuzzMutator(seed: seed)
        let accepted = (0..<25_000).count { _ in
            FuzzFrames.clientFrame(mutator.next(seeds)) == .accepted
        }
        #expect(accepted > 250, "seed \(seed)")
    }

    @Test("The direct encoder writes the bytes of SwiftProtobuf", arguments: 1...4)
    func encoding(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func flag() -> Bool { random.next() % 2 == 0 }
        func number() -> UInt64 { random.next() >> (random.next() % 80) }
        func id<Kind>() -> Identifier<Kind> { Identifier(high: random.next(), low: random.next()) }
        func text() -> String {
            let scalars = (0..<random.next() % 150).compactMap { _ in
                Unicode.Scalar(UInt32(random.next() % (random.next() % 8 == 0 ? 0x11_0000 : 0xB0)))
            }
            return String(String.UnicodeScalarView(scalars))
        }
        for _ in 0..<500 {
            let link = ThreadLink(root: number(), isAlsoInConversation: flag())
            var message = Message(
                content: MessageContent(
                    text: text(), replyTo: flag() ? number() : nil,
                    mentions: (0..<random.next() % 3).map { _ in id() },
                    encrypted: flag() && flag() ? Array(text().utf8) : nil,
                    thread: flag() ? link : nil),
                editedAtMs: flag() ? number() : nil, isErased: flag(), revision: number())
            (message.reactedSeq, message.replyToUser) = (number(), flag() ? id() : nil)
            let state = try #require(PresenceState(rawValue: UInt8(1 + random.next() % 3)))
            let position = FeedPosition(turns: (0..<random.next() % 3).map { _ in number() })
            let frames: [ServerFrame] = [
                .typing(id(), id()), .typing(id(), id(), thread: max(1, number())), .done,
                .pong(serverTimeMs: number(), position: position),
                .presence(
                    PresenceView(user: id(), state: state, lastSeenMs: flag() ? number() : nil)),
                .sent(
                    Sent(
                        conversation: id(), seq: number(), m: number(), atMs: number(), cid: id(),
                        isDuplicate: flag())),
                .mark(id(), MarkView(user: id(), delivered: number(), read: number())),
                .entry(
                    Entry(
                        conversation: id(), seq: number(), m: number(), cid: flag() ? id() : nil,
                        from: id(), atMs: number(), body: .message(message))),
            ]
            for frame in frames {
                var out = ByteWriter()
                let isDirect = DirectEncoder<JSONFieldWriter>.write(frame, id: nil, to: &out)
                let isAlike = FuzzFrames.isWrittenAlike(frame, id: flag() ? text() : nil)
                try #require(isDirect && isAlike, "seed \(seed): \(frame)")
            }
        }
    }
}
