import Bytes
import ChatModel
import FanOut
import Session
import Testing

@testable import RelayLink

@Suite struct LinkTests {
    private let room = ConversationID(high: 3, low: 3)
    private let long = MessageContent(text: String(repeating: "x", count: 16_000))
    private var news: EventBody { .frame(.gap(room, head: 1)) }

    private func send(by user: UInt64) -> SessionQuestion {
        .submit(
            .message(.send(.conversation(room), cid: .init(high: 1, low: 1), content: long)),
            LinkBench.identity(user))
    }

    @Test("Frames keep their bytes")
    func golden() {
        #expect(
            Hex.encode(UpwardFrame(number: 7, socket: 65, .detach(isClean: true)).packed)
                == "07410501")
        #expect(
            Hex.encode(
                DownwardWriter.encode(
                    .event(.closed(.drain), sockets: [65]), number: 2, links: SignedURLs()))
                == "020304a10f0141")
    }

    @Test("An event crosses once for all its sockets")
    func once() throws {
        let bench = try LinkBench(sockets: 100)
        bench.publish(news)
        try bench.carry()
        #expect(bench.heard == [.event(news, Array(1...100))])
    }

    @Test("A group's marks cross as one run, and its typing as one that may wait")
    func group() throws {
        let bench = try LinkBench(sockets: 3)
        let users = (1...100).map { LinkBench.identity($0).user }
        let run = EventBody.marks(room, users.map { MarkView(user: $0, delivered: 300, read: 2) })
        bench.publish(run, .typingInGroup(room, users[0]))
        try bench.carry()
        #expect(
            bench.heard == [
                .event(run, [1, 2, 3]), .event(.typingInGroup(room, users[0]), [1, 2, 3]),
            ])
    }

    @Test(
        "Typing in a thread goes up as a request, which any node survives, and down with its root")
    func typingInThread() throws {
        let (bench, ann) = (try LinkBench(sockets: 1), LinkBench.identity(1))
        let body = UpwardFrame.Body(SessionNotice.typing(room, ann, thread: 7))
        #expect(try body.clientBody(Limits()) == .typing(room, thread: 7))
        bench.publish(.typingInGroup(room, ann.user, thread: 7))
        try bench.carry()
        #expect(bench.heard == [.event(.typingInGroup(room, ann.user, thread: 7), [1])])
    }

    @Test("A socket acts as whom it has proved, and without a proof as nobody")
    func identities() throws {
        let bench = try LinkBench(sockets: 2)
        bench.ask(send(by: 2), from: 1)
        bench.relay.tell(
            .attach(LinkBench.identity(2)), from: SessionEndpoint(loop: bench, slot: 3))
        bench.ask(send(by: 2), from: 3)
        try bench.carry()
        #expect(bench.asked.map(\.question) == [send(by: 1)])
        #expect(bench.attached.count == 2)
        #expect(bench.heard == [.event(.closed(.drain), [3]), .answer(.failure(.socketEnded))])
    }

    @Test("The node ends a socket that is signed out, and one whose token expires")
    func ends() throws {
        let bench = try LinkBench(sockets: 2)
        bench.publish(.deviceRevoked(LinkBench.identity(1).device), news)
        try bench.carry()
        bench.wallMs = 100_000
        bench.publish(news)
        try bench.carry()
        bench.loop.expire()
        try bench.carry()
        #expect(
            bench.heard == [
                .event(.closed(.deviceRevoked), [1]), .event(news, [2]),
                .event(.closed(.tokenExpired), [2]),
            ])
        #expect(bench.attached.isEmpty)
    }

    @Test(
        "Only a socket that has got its changes outlasts its probation", arguments: [true, false])
    func probation(isResumed: Bool) throws {
        let bench = try LinkBench(sockets: 1, areResumed: isResumed)
        bench.wallMs = LinkLimits.probationMs
        bench.loop.expire()
        #expect(bench.attached.isEmpty != isResumed)
    }

    @Test("The changes of an earlier socket with the same number end no probation")
    func reusedNumber() throws {
        let bench = try LinkBench(sockets: 1)
        let (identity, endpoint) = (LinkBench.identity(1), SessionEndpoint(loop: bench, slot: 1))
        bench.ask(.changes(since: .start, after: nil, identity), from: 1)
        bench.relay.tell(.detach(isClean: true), from: endpoint)
        try bench.ask(.authenticate(.token("t")), from: 1, answering: .identity(identity))
        let late = try #require(bench.asked.first)
        late.answer(.changes(FeedChanges(changed: [], position: .start, isComplete: true)))
        bench.wallMs = LinkLimits.probationMs
        bench.loop.expire()
        #expect(bench.loop.figures.sockets == 0)
    }

    @Test("One user's answers cannot fill a stalled link")
    func greedyReader() throws {
        let bench = try LinkBench(sockets: 2)
        let views = (1...2_000).map {
            PresenceView(user: UserID(high: 1, low: $0), state: .online, lastSeenMs: nil)
        }
        for _ in 0..<400 { bench.ask(.feedPosition, from: 1) }
        bench.ask(.feedPosition, from: 2)
        try bench.carryUp()
        for asked in bench.asked { asked.answer(.presence(views)) }
        #expect(bench.loop.figures.waitingBytes < LinkLimits.hintBytesMax / 2)
        try bench.carry()
        let last: [LinkBench.Heard] = [.answer(.failure(.linkIsFull)), .answer(.presence(views))]
        #expect(Array(bench.heard.suffix(2)) == last)
    }

    @Test("A stalled link drops events, and says so before the next position")
    func stalledRelay() throws {
        let bench = try LinkBench(sockets: 1)
        let entry = Entry(
            conversation: room, seq: 1, m: 1, cid: nil, from: LinkBench.identity(1).user, atMs: 1,
            body: .message(Message(content: long, revision: 1)))
        for _ in 0..<3_000 { bench.publish(.frame(.entry(entry))) }
        #expect(bench.loop.figures.waitingBytes < LinkLimits.hintBytesMax + 20_000)
        try bench.ask(.feedPosition, from: 1, answering: .feedPosition(.start))
        #expect(
            Array(bench.heard.suffix(2)) == [.event(.missed, [1]), .answer(.feedPosition(.start))])
        #expect(bench.loop.figures.waitingBytes == 0)
    }

    @Test("While the node stalls, one user cannot fill the link")
    func stalledNode() throws {
        let bench = try LinkBench(sockets: 2)
        for _ in 0..<100 { bench.ask(send(by: 1), from: 1) }
        #expect(bench.relay.askedBytes <= LinkLimits.userAskedBytesMax)
        #expect(bench.heard.last == .answer(.failure(.linkIsFull)))
        bench.heard = []
        bench.ask(send(by: 2), from: 2)
        #expect(bench.heard.isEmpty)
    }

    @Test("A lost link ends its sockets at both ends, and leaves a send's outcome open")
    func lost() throws {
        let bench = try LinkBench(sockets: 2)
        bench.ask(send(by: 1), from: 1)
        bench.relay.close()
        bench.loop.close()
        #expect(bench.attached.isEmpty && bench.heard.first == .event(.closed(.drain), [1, 2]))
        guard case .answer(.failure(let error)) = bench.heard.last else {
            throw LinkError("no answer")
        }
        #expect(error.code == .noQuorum)
    }

    @Test(
        "Changed frames are refused, or act for their own socket alone",
        arguments: [1, 2] as [UInt64])
    func mutations(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var refused = 0
        for _ in 0..<500 {
            let bench = try LinkBench(sockets: 1)
            bench.ask(.page(room, .after(3), limit: 5, LinkBench.identity(2)), from: 1)
            var bytes = try #require(bench.relay.nextFrame())
            bytes[Int(random.next() % UInt64(bytes.count))] = UInt8(
                truncatingIfNeeded: random.next())
            do { try bench.loop.receive(bytes) } catch { refused += 1 }
            if case .page(_, _, _, let asker) = bench.asked.first?.question {
                #expect(asker == LinkBench.identity(1))
            }
        }
        #expect(refused > 0)
    }

    @Test("A frame that comes twice ends the link")
    func repeated() throws {
        let bench = try LinkBench(sockets: 1)
        bench.ask(.feedPosition, from: 1)
        bench.publish(news)
        let up = try #require(bench.relay.nextFrame())
        let down = try #require(bench.loop.nextFrame())
        try bench.loop.receive(up)
        try bench.relay.receive(down)
        #expect(throws: LinkError.self) { try bench.loop.receive(up) }
        #expect(throws: LinkError.self) { try bench.relay.receive(down) }
    }
}
