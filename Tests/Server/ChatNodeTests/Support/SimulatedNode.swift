import Bytes
import ChatModel
import FanOut
import NodeFeatures
import Platform
import Session
import Simulation
import Synchronization
import Testing

@testable import ChatNode
@testable import NodeCore
@testable import NodeDirectory

/// A whole node on a simulated disk, clock and scheduler: everything that happens is replayed by
/// the seed.
final class SimulatedNode {
    typealias Configure = (inout NodeConfiguration) -> Void

    let files: SimulatedFileSystem
    let scheduler: SimulatedScheduler
    let seed: UInt64
    private(set) var node: ChatNode?
    private(set) var failure: String?
    private(set) var startFailure: String?
    private var machine: SimulatedMachine?
    private var tokens: [DeviceID: String] = [:]
    private var boots: UInt64 = 0
    var configure: Configure = { _ in }
    /// What the operator was told.
    let incidents = Box<[String]>([])

    init(seed: UInt64, files: SimulatedFileSystem? = nil) {
        self.seed = seed
        self.files = files ?? SimulatedFileSystem(seed: seed)
        scheduler = SimulatedScheduler(seed: seed)
    }

    /// A node that is ready.
    static func started(seed: UInt64, _ configure: @escaping Configure = { _ in }) throws
        -> SimulatedNode
    {
        let world = SimulatedNode(seed: seed)
        world.configure = configure
        try #require(world.boot(), "seed \(seed): \(world.startFailure ?? "")")
        return world
    }

    static func withAnnAndBob(seed: UInt64, _ configure: @escaping Configure = { _ in }) throws -> (
        SimulatedNode, Identity, Identity
    ) {
        let world = try started(seed: seed, configure)
        return (world, try #require(world.register("ann")), try #require(world.register("bob")))
    }

    var clock: SimulatedClock { scheduler.clock }
    /// The machine's own, which can be set.
    private(set) lazy var machineClock = MachineClock(base: clock)

    /// Opens the node and runs until it is ready; false when it could not be opened.
    @discardableResult
    func boot() -> Bool {
        boots += 1
        failure = nil
        startFailure = nil
        let machine = scheduler.group()
        self.machine = machine
        var configuration = NodeConfiguration.small
        configure(&configuration)
        let seams = NodeSeams(
            fileSystem: files, clock: machineClock, random: SimulatedRandom(seed: seed ^ boots),
            scheduler: machine)
        let state = Box<(isReady: Bool, failure: String?)>((false, nil))
        let hooks = NodeHooks(
            ready: { state.change { $0.isReady = true } },
            failed: { failure in state.change { $0.failure = failure.description } },
            incident: { [incidents] line in incidents.change { $0.append(line) } })
        let formed = Box<Result<Void, StartFailure>?>(nil)
        ClusterFormation.run(configuration, seams: seams, notice: { _ in }) { result in
            formed.change { $0 = result }
        }
        run { formed.value != nil || files.isDown }
        guard case .success? = formed.value else {
            if case .failure(let error)? = formed.value { startFailure = "\(error)" }
            return false
        }
        do {
            node = try ChatNode(configuration, seams: seams, hooks: hooks)
        } catch {
            startFailure = "\(error)"
            return false
        }
        run { state.value.isReady || state.value.failure != nil || self.files.isDown }
        failure = state.value.failure
        return state.value.isReady
    }

    /// Runs jobs, and lets time pass when there are none, until `condition` or `steps` jobs.
    func run(steps: Int = 200_000, endNs: UInt64 = .max, until condition: () -> Bool) {
        for _ in 0..<steps {
            if condition() { return }
            if scheduler.step() { continue }
            guard let next = scheduler.nextDeadline.map({ min($0, endNs) }) else { return }
            let now = clock.monotonicNanoseconds()
            clock.advance(nanoseconds: next > now ? next - now : 1)
        }
    }

    /// Lets simulated time pass.
    func pass(_ duration: Duration) {
        let end = clock.monotonicNanoseconds() + UInt64(duration.attoseconds / 1_000_000_000)
        run(endNs: end) { clock.monotonicNanoseconds() >= end }
    }

    /// Calls the node and runs until it answers; nil when the power went first.
    func call<Value: Sendable>(
        _ body: (ChatNode, @escaping Answer<Value>) -> Void
    ) -> Result<Value, ServiceError>? {
        guard let node else { return nil }
        let answer = Box<Result<Value, ServiceError>?>(nil)
        body(node) { result in answer.change { $0 = result } }
        run { answer.value != nil || files.isDown }
        return answer.value
    }

    /// The power fails: unsynced bytes and names survive in any subset. Then the disk is back.
    func cutPower(seed: UInt64) {
        machine?.kill()
        node = nil
        files.crash(seed: seed)
        files.restart()
    }

    /// Stops gracefully and forgets the node.
    func stop() {
        node?.stop()
        node = nil
    }

    // MARK: What users do

    func register(_ name: String) -> Identity? {
        let made = try? call { $0.registrations.register(Registration(name), answer: $1) }?
            .get()
        if let made { tokens[made.device] = made.token }
        return made?.identity
    }

    /// The token that a device got when its user was registered.
    func token(for identity: Identity) -> String? { tokens[identity.device] }

    func change(_ request: ChangeRequest, by identity: Identity) -> Result<
        CommandResult, ServiceError
    >? {
        call { $0.changes.submit(request, by: identity, answer: $1) }
    }

    func send(_ text: String, to target: SendTarget, by identity: Identity, cid: UInt64) -> Sent? {
        change(.send(.init(text: text), to: target, cid: cid), by: identity)?.sent
    }

    func group(_ title: String = "", of members: [UserID], by: Identity) throws -> ConversationID {
        let answer = change(.createGroup(members: members, title: title, cid: nil), by: by)
        return try #require(answer?.conversation)
    }

    func upload(_ bytes: [UInt8], type: String, by identity: Identity, tellsSize: Bool = true)
        throws -> BlobView
    {
        let size = tellsSize ? UInt64(bytes.count) : nil
        let request = UploadRequest(type: type, size: size, contentHash: nil)
        let port = try #require(
            call { $0.ports.uploads.beginUpload(request, by: identity, answer: $1) }
        ).get()
        try #require(call { port.append(bytes, answer: $1) }).get()
        return try #require(call { port.finish(with: [], answer: $1) }).get()
    }

    func search(_ query: SearchQuery, for identity: Identity) throws -> SearchView {
        try #require(call { $0.searches.search(query, for: identity, answer: $1) }).get()
    }

    /// All entries of a conversation, page by page.
    func entries(_ conversation: ConversationID, for identity: Identity) -> [Entry] {
        var entries: [Entry] = []
        while true {
            let after = PageAnchor.after(entries.last?.seq ?? 0)
            let page = call {
                $0.conversations.page(
                    conversation, after, limit: 200, for: identity, answer: $1)
            }
            guard case .success(let view) = page, !view.entries.isEmpty else { return entries }
            entries += view.entries
            if !view.hasMore { return entries }
        }
    }
}

/// A value that closures of the node's lanes fill in.
final class Box<Value: Sendable>: Sendable {
    private let mutex: Mutex<Value>

    init(_ value: Value) { mutex = Mutex(value) }

    var value: Value { mutex.withLock { $0 } }

    func change(_ body: (inout sending Value) -> Void) { mutex.withLock { body(&$0) } }
}
