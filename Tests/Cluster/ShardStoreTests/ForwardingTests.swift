import ClusterModel
import LSMTree
import Platform
import RaftCore
import Replication
import SimulatedPlatform
import Synchronization
import TestSupport
import Testing

@testable import ShardStore

/// The consensus lane of node 1 of three, whose peers are this test: who gets which commands, and
/// in which order.
struct ForwardingTests {
    /// Frames that node 1 sent.
    private final class Wire: PeerTransport {
        private struct Consumer: Sendable {
            let take: @Sendable (PeerEvent) -> Void
        }

        let frames = Recorded<(node: NodeNumber, frame: PeerFrame)>()
        private let consumer = Mutex<Consumer?>(nil)

        func send(_ frame: [UInt8], to node: NodeNumber) -> Bool {
            guard let frame = try? PeerFrame.decode(frame) else { return false }
            frames.add((node, frame))
            return true
        }

        func start(
            hello: @escaping @Sendable () -> PeerHello,
            take: @escaping @Sendable (PeerEvent) -> Void
        ) throws {
            consumer.withLock { $0 = Consumer(take: take) }
        }

        func tell(_ event: PeerEvent) { consumer.withLock { $0 }?.take(event) }

        func setPeers(_ peers: [(node: NodeNumber, address: String)]) {}

        func stop() {}
    }

    private final class Bench {
        static let shard: ShardID = 1
        let wire = Wire()
        let store: ShardStore
        private let scheduler = SimulatedScheduler(seed: 1)

        /// With `votes` the groups are led by node 1 alone.
        init(votes: [NodeNumber] = [1, 2, 3]) throws {
            var options = ShardStoreOptions(tree: TreeOptions(keyspaces: Commands.keyspaces))
            options.replication.hasPeers = true
            options.isReadable = { !$0.map { $0.elementsEqual(command) }.contains(false) }
            let nodes = (1...3 as ClosedRange<NodeNumber>).map {
                ClusterMap.Node(number: $0, peerAddress: "n\($0):1", url: "")
            }
            store = try ShardStore(
                fileSystem: SimulatedFileSystem(seed: 1), directory: "/data",
                clock: scheduler.clock, scheduler: scheduler, options: options,
                shards: [0, Self.shard].map { shard in
                    ShardPlacement(
                        shard: shard, replica: Self.name(1, shard),
                        configuration: Configuration(voters: votes.map { Self.name($0, shard) }))
                },
                cluster: ClusterLinks(
                    own: Self.hello(1), nodes: nodes, shards: 2, port: PeerPort(wire)),
                failed: { Issue.record("\($0)") })
            try store.start(NumberMachine())
            for node in [2, 3] as [NodeNumber] { wire.tell(.connected(Self.hello(node))) }
            scheduler.runUntilIdle()
        }

        /// What the consensus lane knows; while nothing runs.
        var loop: ConsensusLoop? { store.parts.withLock { $0?.consensus } }

        static func name(_ node: NodeNumber, _ shard: GroupID) -> ReplicaID {
            ReplicaName.replica(of: shard, node: node, incarnation: UInt64(node))
        }

        static func hello(_ node: NodeNumber) -> PeerHello {
            PeerHello(
                node: node, incarnation: UInt64(node), cluster: [UInt8](repeating: 7, count: 16),
                clusterName: "test")
        }

        func receive(_ frame: PeerFrame, from node: NodeNumber) {
            wire.tell(.frame(from: Self.hello(node), frame.encoded()))
            scheduler.runUntilIdle()
        }

        /// A node leads from now on.
        func lead(_ node: NodeNumber, term: Term) {
            say(.heartbeat(commit: 0, read: 0, floor: 0), from: node, term: term)
        }

        func say(
            _ body: Message.Body, from node: NodeNumber, of shard: ShardID = Bench.shard,
            term: Term = 1
        ) {
            let message = Message(
                from: Self.name(node, shard), to: Self.name(1, shard), term: term, body: body)
            receive(.raft([GroupMessage(group: shard, message: message)]), from: node)
        }

        /// Node 1 comes to lead some shards, and both peers have all their entries.
        func elect(_ shards: [ShardID]) {
            for shard in shards {
                store.replicator.campaign(shard)
                say(.preVoteReply(isGranted: true), from: 2, of: shard)
                say(.voteReply(isGranted: true), from: 2, of: shard)
                acknowledge(shard)
                #expect(store.replicator.status(of: shard)?.commitIndex == 1)
            }
            wire.frames.take()
        }

        func acknowledge(_ shard: ShardID = Bench.shard, by nodes: [NodeNumber] = [3, 2]) {
            let last = store.replicator.status(of: shard)?.lastIndex ?? 0
            for node in nodes { say(.appendReply(match: last), from: node, of: shard) }
        }

        /// The frames of Raft messages since the last call that have appends for a node. Each
        /// append is its shard with "entry", or with "commit" if it has no entries.
        func appends(to node: NodeNumber) -> [[String]] {
            let frames = wire.frames.take().map { to, frame -> [String] in
                guard to == node, case .raft(let items) = frame else { return [] }
                return items.compactMap { item in
                    guard case .append(_, _, let entries, _) = item.message.body else { return nil }
                    return "\(item.group) \(entries.isEmpty ? "commit" : "entry")"
                }
            }
            return frames.filter { !$0.isEmpty }
        }

        func pass(nanoseconds: UInt64) { scheduler.advance(by: .nanoseconds(nanoseconds)) }

        func propose(_ text: String, to shard: ShardID = Bench.shard) {
            _ = store.submit(Array(text.utf8), to: shard, waiter: Waiter())
            scheduler.runUntilIdle()
        }

        func tick() { scheduler.advance(by: .milliseconds(50)) }

        /// The commands that went out since the last call: the node, the request, the text.
        func sent() -> [(node: NodeNumber, request: UInt64, texts: [String])] {
            wire.frames.take().compactMap { node, frame in
                guard case .propose(let batch) = frame else { return nil }
                return (
                    node, batch.request, batch.commands.map { String(decoding: $0, as: UTF8.self) }
                )
            }
        }

        /// Node 2 forwards commands; the answer of node 1.
        func forward(
            _ commands: [[UInt8]], request: UInt64 = 1, window: UInt64 = 1,
            shard: ShardID = Bench.shard, epoch: UInt64 = 1
        ) -> PeerFrame? {
            wire.frames.take()
            let frame = PeerFrame.propose(
                .init(
                    request: request, window: window, shard: shard, epoch: epoch,
                    commands: CommandList(commands)
                ))
            receive(frame, from: 2)
            return wire.frames.take().first?.frame
        }

        func refuse(_ request: UInt64, from node: NodeNumber) {
            receive(.proposed(request: request, .notLeader), from: node)
        }
    }

    private static let command: [UInt8] = [1, 2, 3]

    @Test("What comes back goes before what was asked for later")
    func refusedGoesFirst() throws {
        let bench = try Bench()
        bench.lead(2, term: 1)
        bench.propose("m1")
        let first = try #require(bench.sent().first)
        #expect(first.node == 2 && first.texts == ["m1"])
        // Another leads before the refusal is here; what comes now waits behind m1.
        bench.lead(3, term: 2)
        bench.propose("m2")
        #expect(bench.sent().isEmpty)
        bench.refuse(first.request, from: 2)
        bench.tick()
        let again = bench.sent()
        #expect(again.allSatisfy { $0.node == 3 } && again.flatMap(\.texts) == ["m1", "m2"])
    }

    @Test("Nothing comes between two refused batches of one window, or goes before all are back")
    func window() throws {
        let bench = try Bench()
        bench.lead(3, term: 1)
        bench.propose("n1")
        bench.propose("n2")
        bench.tick()
        let sent = bench.sent()
        #expect(sent.map(\.texts) == [["n1"], ["n2"]])
        bench.refuse(sent[0].request, from: 3)
        bench.propose("n3")
        bench.tick()
        #expect(bench.sent().isEmpty, "n2 is still on its way")
        bench.refuse(sent[1].request, from: 3)
        bench.tick()
        #expect(bench.sent().flatMap(\.texts) == ["n1", "n2", "n3"])
    }

    @Test("What comes while four batches are on their way follows in one, when one is answered")
    func gathers() throws {
        let bench = try Bench()
        bench.lead(2, term: 1)
        for text in ["a", "b", "c", "d", "e", "f"] { bench.propose(text) }
        let sent = bench.sent()
        #expect(sent.map(\.texts) == [["a"], ["b"], ["c"], ["d"]])
        let request = try #require(sent.first).request
        bench.receive(.proposed(request: request, .accepted(index: 1, term: 1, offset: 0)), from: 2)
        #expect(bench.sent().map(\.texts) == [["e", "f"]])
    }

    @Test("The shards of a leader gather together, and their entries share one frame")
    func round() throws {
        let bench = try Bench()
        bench.elect([0, 1])
        bench.propose("a", to: 0)
        #expect(bench.appends(to: 2) == [["0 entry"]])
        for shard in [1, 0, 1] as [ShardID] { bench.propose("b", to: shard) }
        #expect(bench.appends(to: 2).isEmpty)
        bench.acknowledge(0)
        #expect(bench.appends(to: 2).map { $0.sorted() } == [["0 entry", "1 entry"]])
    }

    @Test("A shard without a quorum holds up the others once, and briefly")
    func stuckShard() throws {
        let bench = try Bench()
        bench.elect([0, 1])
        bench.propose("a", to: 0)
        bench.propose("b", to: 1)
        #expect(bench.appends(to: 2) == [["0 entry"]])
        bench.pass(nanoseconds: StoreLimits.roundNsMax)
        #expect(bench.appends(to: 2) == [["1 entry"]])
        bench.acknowledge(1)
        bench.propose("c", to: 0)
        bench.pass(nanoseconds: 50_000_000 - StoreLimits.roundNsMax)
        #expect(bench.appends(to: 2) == [["1 commit"], ["0 entry"]])
        bench.propose("d", to: 1)
        #expect(bench.appends(to: 2) == [["1 entry"]])
    }

    @Test("During a round, commands for another leader leave with the next frame for it")
    func forwardsRide() throws {
        let bench = try Bench()
        bench.elect([0])
        bench.lead(2, term: 1)
        bench.propose("own", to: 0)
        for text in ["a", "b"] { bench.propose(text) }
        bench.lead(2, term: 1)
        #expect(bench.sent().map(\.texts) == [["a", "b"]])
    }

    @Test("Only in a stream of entries does a commit notice wait, and never one that is awaited")
    func notices() throws {
        let bench = try Bench()
        bench.elect([1])
        func commit() -> [[String]] {
            bench.pass(nanoseconds: 10_000)
            bench.propose("a")
            bench.acknowledge()
            return bench.appends(to: 2)
        }
        #expect(commit() == [["1 entry"], ["1 commit"]])
        for _ in 0..<20 { _ = commit() }
        #expect(commit() == [["1 commit", "1 entry"]])

        _ = bench.forward([Self.command])
        bench.acknowledge()
        #expect(bench.appends(to: 2) == [["1 commit"]])

        #expect(commit() == [["1 entry"]])
        bench.pass(nanoseconds: StoreLimits.holdNs)
        #expect(bench.appends(to: 2) == [["1 commit"]])
    }

    @Test("A window that was refused in part is refused whole; the next one is taken")
    func refusedWindow() throws {
        let bench = try Bench(votes: [1])
        #expect(bench.store.replicator.isLeading(Bench.shard))
        func outcome(request: UInt64, window: UInt64, epoch: UInt64) -> PeerFrame? {
            bench.forward([Self.command], request: request, window: window, epoch: epoch)
        }
        #expect(outcome(request: 1, window: 1, epoch: 0) == .proposed(request: 1, .notLeader))
        #expect(outcome(request: 2, window: 1, epoch: 1) == .proposed(request: 2, .notLeader))
        guard case .proposed(request: 3, .accepted) = outcome(request: 3, window: 3, epoch: 1)
        else {
            Issue.record("a new window is refused")
            return
        }
    }

    @Test("Commands of a later release go back, and never into the log")
    func unreadable() throws {
        let bench = try Bench(votes: [1])
        func outcome(_ request: UInt64, _ commands: [[UInt8]]) -> PeerFrame.ForwardOutcome? {
            let answer = bench.forward(commands, request: request, window: request)
            guard case .proposed(request, let outcome) = answer else { return nil }
            return outcome
        }
        let accepted = outcome(1, [Self.command])
        var later = Self.command
        later[1] = 99
        for (place, command) in [later, [], [200, 1], Self.command + [0]].enumerated() {
            #expect(outcome(UInt64(place + 2), [Self.command, command]) == .unreadable)
        }
        guard case .accepted(let first, _, _) = accepted,
            case .accepted(let next, _, _) = outcome(9, [Self.command])
        else {
            Issue.record("commands that can be read are refused")
            return
        }
        #expect(next == first + 1)
    }

    @Test("Batches for shards that there are not leave nothing behind")
    func foreignShards() throws {
        let bench = try Bench(votes: [1])
        for shard in [2, 49_151, 70_000, UInt32.max] as [GroupID] {
            _ = bench.forward([Self.command], shard: shard)
        }
        #expect(bench.loop?.forwarding.hasRefused == false)
    }

    @Test("What waited for a leader becomes several entries when one can't take it")
    func muchWaited() throws {
        let bench = try Bench(votes: [1])
        let loop = try #require(bench.loop)
        let errors = Recorded<ServiceError>()
        let command = [UInt8](repeating: 1, count: StoreLimits.entryBytesMax)
        let proposal = Proposal(
            shard: Bench.shard, command: command, waiter: Waiter { $0.map(errors.add) })
        let before = try #require(loop.replicator.replica(of: Bench.shard)?.log.lastIndex)
        let waiting = loop.forwarding.batch([proposal, proposal, proposal])
        loop.forwarding.park(waiting, of: Bench.shard)
        bench.tick()
        #expect(errors.take().isEmpty)
        #expect(loop.replicator.replica(of: Bench.shard)?.log.lastIndex == before + 3)
    }

    @Test("A leader whose own commands wait takes those of others")
    func othersGoOn() throws {
        let bench = try Bench(votes: [1])
        let loop = try #require(bench.loop)
        let waiting = loop.forwarding.batch(
            [Proposal(shard: Bench.shard, command: [1], waiter: Waiter())])
        loop.forwarding.park(waiting, of: Bench.shard)
        #expect(loop.forwarding.hasParked)
        guard case .proposed(request: 1, .accepted)? = bench.forward([Self.command]) else {
            Issue.record("the other node's batch is refused")
            return
        }
    }
}
