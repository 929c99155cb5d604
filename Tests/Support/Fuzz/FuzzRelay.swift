import Bytes
import ChatModel
import FanOut
import RelayLink
import Session

/// The frames between a relay and its node.
enum FuzzRelay {
    static var upwardSeeds: [[UInt8]] {
        let bodies: [UpwardFrame.Body] = [
            .request([1, 2]), .changes(since: FeedPosition(turns: [3, 99]), after: Samples.id(5)),
            .feedPosition, .attach,
            .detach(isClean: true), .refreshPresence(isActive: false), .typing(Samples.id(5)),
            .unwatch(conversations: [Samples.id(5)], users: [Samples.id(1)]),
            .missesProfiles(sinceMs: 300),
        ]
        return bodies.map { UpwardFrame(number: 7, socket: 65, $0).packed }
    }

    static var downwardSeeds: [[UInt8]] {
        let position = FeedPosition(turns: [3])
        let answers: [SessionAnswer] = [
            .identity(Identity(user: Samples.id(1), device: Samples.id(2), expiresAtMs: 9)),
            .feedPosition(position),
            .changes(
                FeedChanges(changed: [], position: position, isComplete: false, last: Samples.id(5))
            ),
            .presence([PresenceView(user: Samples.id(1), state: .away, lastSeenMs: 4)]),
            .result(.done), .failure(.accountClosed),
        ]
        let message = Message(
            content: MessageContent(text: "hi", media: [.init(blob: Samples.id(3), name: "a")]),
            revision: 1)
        let entry = Entry(
            conversation: Samples.id(5), seq: 1, m: 1, cid: nil, from: Samples.id(1), atMs: 1,
            body: .message(message))
        let events: [EventBody] = [
            .frame(.entry(entry)), .listed(Samples.id(5), head: 2), .missed, .closed(.drain),
            .marks(Samples.id(5), [MarkView(user: Samples.id(1), delivered: 300, read: 2)]),
            .typingInGroup(Samples.id(5), Samples.id(1)),
            .typingInGroup(Samples.id(5), Samples.id(1), thread: 7),
        ]
        var frames: [DownwardFrame] = [.welcome(node: "n", epoch: 1, Limits()), .missed]
        frames += answers.map { .answer(to: 7, $0) }
        frames += events.map { .event($0, sockets: [64, 129]) }
        return frames.map { DownwardWriter.encode($0, number: 2, links: SignedURLs()) }
    }

    static func upward(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let frame = try UpwardFrame(unpacking: input)
            precondition(
                (try? UpwardFrame(unpacking: frame.packed)) == frame,
                "a frame is what it is written as")
        }
    }

    /// The client protocol has several spellings of one thing, so the bytes settle after one round.
    static func downward(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let once = try rewrite(input)
            precondition((try? rewrite(once)) == once, "a frame is what it is written as")
        }
    }

    private static func rewrite(_ bytes: [UInt8]) throws -> [UInt8] {
        let links = SignedURLs()
        let (number, frame) = try DownwardReader(keepingLinksIn: links).decode(bytes)
        return DownwardWriter.encode(frame, number: number, links: links)
    }
}
