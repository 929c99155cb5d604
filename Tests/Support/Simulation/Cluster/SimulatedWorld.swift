import Bytes
import ChatModel
import ChatNode
import Platform
import Replication
import Session
import Synchronization

/// Everything in one simulated run: time, network, machines, clients, checkers.
// Confined to the thread that steps the scheduler.
final class SimulatedWorld: @unchecked Sendable {
    let options: SimulationOptions
    let clock: SimulatedClock
    let scheduler: SimulatedScheduler
    let trace: SimulationTrace
    let marks = ReachMarks()
    let verdict = Verdict()
    let network: SimulatedNetwork
    let history: HistoryChecker
    let searches: SearchChecker
    let replicas: ReplicaChecker
    let ownership: OwnershipChecker
    private(set) lazy var files = FileChecker(world: self)
    private(set) lazy var album = Album(world: self)
    private(set) lazy var diary = Diary(world: self)
    private(set) lazy var huddle = Huddle(world: self)
    private(set) lazy var backups = Backups(world: self)
    private(set) lazy var zones = options.zoneDelayMs.map { Zones(world: self, delayMs: $0) }
    private(set) lazy var splitter = Splitter(world: self)
    /// The table with every split that some node has finished.
    var map: ShardMap
    private(set) lazy var moves = options.spreadsFiles ? MoveChecker(world: self) : nil
    private(set) lazy var holdings = options.hasLearners ? nil : HoldingChecker(world: self)
    /// All frames that sources send to this node are lost.
    var deafNode: NodeNumber?
    private(set) lazy var relays = (0..<options.relays).map { _ in SimulatedRelay(world: self) }
    /// The lane of clients, of the operator, and of fate.
    let lane: any Lane
    private(set) var members: [SimulatedMember] = []
    var generator: SplitMix64
    /// Faults that struck.
    var faultCount = 0
    /// Breaks some client's socket.
    var dropSomeClient: @Sendable () -> Void = {}
    /// False from the moment that the faults end.
    var isStormy = false
    /// Nodes start with an older program now and then.
    var isMixed: Bool
    /// The level of the old release that all nodes run, until they are upgraded together.
    var oldLevel: ShardLevel?
    /// By which rules each shard was seen to go.
    var levels: [GroupID: ShardLevel] = [:]
    /// The messages of each room under which clients write threads at present.
    var roots: [ConversationID: [EntrySequence]] = [:]
    private(set) var nextRequest: UInt64 = 1

    init(_ options: SimulationOptions) {
        self.options = options
        (isMixed, oldLevel) = (options.isMixed && options.oldLevel == nil, options.oldLevel)
        map = ShardMap(dataShards: options.dataShards)
        clock = SimulatedClock()
        scheduler = SimulatedScheduler(seed: options.seed, clock: clock)
        trace = SimulationTrace(clock: clock, capacity: options.traceEvents)
        generator = SplitMix64(seed: options.seed ^ 0x776F_726C_6421)
        lane = scheduler.lane("world")
        network = SimulatedNetwork(
            nodes: (1...options.nodes).map { NodeNumber($0) }, scheduler: scheduler,
            seed: options.seed ^ 0x6E65_7477, trace: trace, marks: marks)
        let isSteady = !options.faults.contains(.clockJump)
        history = HistoryChecker(verdict: verdict, isSteady: isSteady)
        searches = SearchChecker(verdict: verdict, marks: marks, isSteady: isSteady)
        replicas = ReplicaChecker(verdict: verdict, trace: trace, marks: marks)
        ownership = OwnershipChecker(verdict: verdict, marks: marks)
        members = (1...options.nodes).map { SimulatedMember(number: NodeNumber($0), world: self) }
        network.watch(ForwardingWatch(world: self))
        marks.reach(options.nodes == 1 ? .oneNode : options.nodes == 9 ? .nineNodes : .threeNodes)
    }

    // MARK: Chance and time

    /// A number below `bound`.
    func draw(_ bound: Int) -> Int { Int(generator.next() % UInt64(max(1, bound))) }

    /// True once in `of`, on average.
    func isDrawn(_ of: UInt64) -> Bool { generator.next() % of == 0 }

    /// An element of a list that is not empty.
    func pick<Element>(_ list: [Element]) -> Element? {
        list.isEmpty ? nil : list[draw(list.count)]
    }

    /// Milliseconds around a mean.
    func around(ms mean: UInt64) -> UInt64 {
        LaneDelay.exponential(mean: max(1, mean), &generator)
    }

    var nowMs: UInt64 { clock.monotonicNanoseconds() / 1_000_000 }

    func later(ms: UInt64, _ job: @escaping @Sendable () -> Void) {
        lane.submit(after: .milliseconds(Int64(clamping: ms)), job)
    }

    /// When something sent now arrives, not before what was sent before it.
    func arrival(after last: UInt64) -> UInt64 {
        max(last, clock.monotonicNanoseconds() + 500_000 + UInt64(draw(3_000_000)))
    }

    func at(nanoseconds: UInt64, _ job: @escaping @Sendable () -> Void) {
        let now = clock.monotonicNanoseconds()
        lane.submit(after: .nanoseconds(Int64(clamping: nanoseconds - min(nanoseconds, now))), job)
    }

    func nextRequestNumber() -> UInt64 {
        defer { nextRequest += 1 }
        return nextRequest
    }

    func messageID(ofRequest number: UInt64) -> ClientMessageID {
        ClientMessageID(high: 0x8000 | number << 16, low: options.seed)
    }

    // MARK: Members

    /// Members whose process says that it may serve and whose machine runs.
    var serving: [SimulatedMember] {
        members.filter(\.isServing)
    }

    /// Members that make a majority.
    var majority: Int { options.nodes / 2 + 1 }

    /// Starts a member again after a while, as a supervisor does.
    func restartLater(_ member: SimulatedMember) {
        let wait = isStormy ? 200 + around(ms: options.lastingMs) : 200
        later(ms: wait) { member.boot() }
    }

    func killAndRestart(_ member: SimulatedMember) {
        trace.note(.killed, UInt64(member.number))
        marks.reach(.killed)
        member.kill()
        restartLater(member)
    }

    /// A member refused to start on what its disk holds.
    func startFailed(_ member: SimulatedMember, _ reason: String) {
        trace.note("node \(member.number) does not start: \(reason)")
        restartLater(member)
        if member.isDiskTroubled { return }
        verdict.fail(.start, "node \(member.number): \(reason)")
    }

    /// The operator gives a damaged member an empty disk.
    func replace(_ member: SimulatedMember) {
        trace.note(.wiped, UInt64(member.number))
        marks.reach(.diskWiped)
        member.disk.wipe()
        member.platters.wiped()
        replicas.wiped(member.number)
        member.isEmpty = true
        member.isCorrupt = true
        member.rottenPath = nil
    }

    // MARK: Durability

    /// Whether copies on these nodes outlive what the cluster is meant to survive.
    func isDurable(on nodes: [NodeNumber]) -> Bool {
        guard let zones else { return nodes.count >= (options.spreadsFiles ? 2 : majority) }
        return Set(nodes.map { zones.site(of: $0).zone }).count > 1
    }

    /// A message was acknowledged at its first try: it stands on a majority of platters, those
    /// that were lost since it was decided included.
    func checkPlatters(_ request: SendRequest, _ sent: Sent) {
        guard case .message = request.body, !sent.isDuplicate else { return }
        let copies = members.filter { $0.platters.held(request.number) }.map(\.number)
        if isDurable(on: copies) { return }
        verdict.fail(
            .durability,
            "request \(request.number) is acknowledged as seq \(sent.seq) of "
                + "\(sent.conversation), but stands on the platters of nodes \(copies) only")
    }

    // MARK: Requests of clients

    /// What a client gets for a request.
    enum Outcome<Value: Sendable>: Sendable {
        case answer(Result<Value, ServiceError>)
        /// Nobody took it.
        case unreachable
        /// Taken, perhaps; no answer came.
        case silence

        var value: Value? { if case .answer(.success(let value)) = self { value } else { nil } }
    }

    static let callTimeoutMs: UInt64 = 5_000

    /// Calls a member from outside: one way, the node's own time, and the way back. `done` runs
    /// once, on the world's lane.
    func call<Value: Sendable>(
        _ member: SimulatedMember, timeoutMs: UInt64 = callTimeoutMs,
        _ body: @escaping @Sendable (ChatNode, @escaping Answer<Value>) -> Void,
        done: @escaping @Sendable (Outcome<Value>) -> Void
    ) {
        let isOpen = Atomic(true)
        let finish: @Sendable (Outcome<Value>) -> Void = { outcome in
            if isOpen.exchange(false, ordering: .relaxed) { done(outcome) }
        }
        later(ms: 1 + UInt64(draw(3))) { [self] in
            guard member.phase == .ready, let host = member.host else {
                return later(ms: 1) { finish(.unreachable) }
            }
            host.lane.submit { [self] in
                guard let node = member.node else { return }
                body(node) { result in
                    if case .failure(.shardIsDown) = result { self.marks.reach(.shardDown) }
                    self.lane.submit(after: .milliseconds(1)) { finish(.answer(result)) }
                }
            }
        }
        later(ms: timeoutMs) { finish(.silence) }
    }
}
