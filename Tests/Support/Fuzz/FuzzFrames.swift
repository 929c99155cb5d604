package import ChatModel
import WireProtocol

/// The direct codecs of the client protocol, each beside SwiftProtobuf.
package enum FuzzFrames {
    private struct NoLinks: MediaLinks {
        func url(for blob: BlobID, in place: MediaPlace) -> String { "" }
    }

    /// Low limits, so that inputs reach them.
    private static var limits: Limits {
        var limits = Limits()
        (limits.textBytes, limits.mentionsPerMessage, limits.membersPerCall) = (200, 3, 2)
        return limits
    }

    /// Frames that the direct decoder takes, in both encodings.
    package static var seeds: [[UInt8]] {
        let (talk, cid): (ConversationID, ClientMessageID) = (Samples.id(5), Samples.id(7))
        let sends = FuzzContent.samples.filter { $0.hasWords && !$0.hasMedia }.map {
            ClientFrameBody.message(.send(.conversation(talk), cid: cid, content: $0))
        }
        let others: [ClientFrameBody] = [
            .message(.send(.user(Samples.id(1)), cid: cid, content: MessageContent(text: "hi"))),
            .mark([
                MarkRequest(conversation: talk, delivered: 300, read: 0),
                MarkRequest(conversation: talk, delivered: nil, read: 12, keepsThreads: true),
            ]),
            .typing(talk), .typing(talk, thread: 7), .ping,
            .watch(conversations: [talk], users: [Samples.id(1), Samples.id(2)]),
            .watch(conversations: [], users: []), .unwatch(conversations: [talk], users: []),
        ]
        let encoded = (sends + others).flatMap { body in
            WireEncoding.allCases.map {
                ClientFrameEncoder.encode(ClientFrame(id: "a1", body: body), $0)
            }
        }
        // Python writes spaces and escapes, and the web client empty lists and bare numbers.
        let typed = """
            {"send": {"text": "\\u00e9\\ud840\\udc00\\/\\n", "cid": "\(cid)", "replyTo": 12, \
            "conversation": "\(talk.description.uppercased())", "mentions": [], "media": []}}
            """
        let watch = #"{"watch":{"conversations":["\#(talk)"],"users":[]}}"#
        return encoded + [typed, watch, #"{"ping": { } }"#].map { Array($0.utf8) }
    }

    /// Accepted if the direct decoder takes the input in one of the encodings.
    package static func clientFrame(_ input: [UInt8]) -> FuzzTarget.Outcome {
        var outcome = FuzzTarget.Outcome.refused
        for encoding in WireEncoding.allCases {
            let direct = ClientFrameDecoder.decodeDirectly(input.span, encoding, limits)
            guard let direct else { continue }
            let general = try? ClientFrameDecoder.decodeGenerally(input, encoding, limits)
            precondition(
                direct == general
                    && direct.id.map { Array($0.utf8) } == general?.id.map { Array($0.utf8) },
                "both decoders read a frame alike")
            outcome = .accepted
        }
        return outcome
    }

    /// Whether a frame has the same bytes by both ways, in both encodings.
    package static func isWrittenAlike(_ frame: ServerFrame, id: String?) -> Bool {
        WireEncoding.allCases.allSatisfy {
            ServerFrameEncoder.encode(frame, id: id, $0, links: NoLinks())
                == ServerFrameEncoder.encodeGenerally(frame, id: id, $0, links: NoLinks())
        }
    }
}
