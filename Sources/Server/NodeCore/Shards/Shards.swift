package import ChatEngine
package import ChatModel
import LSMTree
package import Platform
package import Replication
package import Session
package import ShardStore
import Synchronization

/// Questions about the rows of the cluster.
package typealias Queries = ChatQueries<ClusterRows>

/// The replicated rows as a feature of the node sees them: it reads them and proposes commands.
///
/// A read passes the asker's share of work, the read barrier and a read lane, in this order, and
/// then looks at one snapshot. A command passes the node's own refusals and goes to the log. Any
/// thread may call, and only ``attempt(for:_:)`` blocks. An `answer` comes exactly once, and never
/// inline. A `next` runs inline when there is nothing to wait for.
///
/// A `body` that needs rows of another node runs several times (``QueryRun``), so it must have no
/// effects before its last read.
package final class Shards: Sendable {
    package let clock: any Clock
    /// Users' lists in memory. Apply tells it of each batch.
    package let lists: ListCache
    package let reads: Read.Registry
    /// Where answers to commands come, and where live sessions have their state.
    package let live: LiveLane
    /// What the cluster signs with.
    package let key: CurrentKey
    /// For how long this node trusts its copy of the accounts.
    package let leases: AccountLeases = AccountLeases()
    /// Tells when no node trusts an older copy.
    package let rollCall: RollCall
    private let store: ShardStore
    private let limits: Limits
    private let tails: TailCache
    let work: WorkShares
    private let disk: DiskAdmission
    private let lanes: NodeLanes
    private let meters: NodeMeters
    private let notice: @Sendable (String) -> Void

    package init(
        store: ShardStore, clock: any Clock, key: CurrentKey, limits: Limits, tails: TailCache,
        lists: ListCache, sources: Sources, work: WorkShares, disk: DiskAdmission, lanes: NodeLanes,
        meters: NodeMeters, notice: @escaping @Sendable (String) -> Void
    ) {
        self.store = store
        self.clock = clock
        self.key = key
        rollCall = RollCall(store: store, timer: lanes.timer, wallMs: clock.wallMilliseconds())
        self.limits = limits
        self.tails = tails
        self.lists = lists
        live = LiveLane(store: store, lane: lanes.live)
        reads = Read.Registry(sources: sources, store: store, live: live)
        self.work = work
        self.disk = disk
        self.lanes = lanes
        self.meters = meters
        self.notice = notice
    }

    /// Which shard holds which slots now.
    package var map: ShardMap { store.owners.map }

    /// The data shard of a slot.
    package func shard(of slot: Slot) -> ShardID { store.owners.shard(of: slot) }

    /// Calls `begin` once for each data shard: now, and within seconds of a split.
    package func forEachDataShard(
        but known: [ShardID] = [], _ begin: @escaping @Sendable (ShardID) -> Void
    ) {
        let present = map.dataShards
        for shard in present where !known.contains(shard) { begin(shard) }
        onTick(after: .seconds(5)) { [weak self] in self?.forEachDataShard(but: present, begin) }
    }

    /// Whether a shard is read from this node's own rows.
    package func isLocal(_ shard: ShardID) -> Bool { !store.owners.remote.contains(shard) }

    /// The rules that all nodes of the cluster know.
    package var level: ShardLevel { store.cluster.level }

    /// True when this node has no cluster.
    package var isAlone: Bool { store.cluster.isAlone }

    /// True once the rows hold everything that was acknowledged before the node started.
    package var isCaughtUp: Bool { meters.isCaughtUp.load(ordering: .acquiring) }

    /// True once the node stops or has failed.
    package var isStopping: Bool { meters.isStopping.load(ordering: .relaxed) }

    /// Whether this node leads a shard.
    package func leads(_ shard: GroupID) -> Bool { store.leadership.leads(shard) }

    // MARK: Freshness

    /// The shard of an identifier, for ``Freshness/of(_:)``.
    package func fresh<Kind>(_ ids: Identifier<Kind>...) -> Freshness { fresh(ids) }

    /// The shards of identifiers.
    package func fresh<Kind>(_ ids: [Identifier<Kind>]) -> Freshness {
        fresh(.slots(ids.map(\.slot)))
    }

    /// The shards of a scope, less those that the request of `identity` has confirmed already. A
    /// socket has confirmed nothing, not even that its account is still open.
    package func fresh(_ scope: ReadScope, for identity: Identity? = nil) -> Freshness {
        if isAlone { return .any }
        if case .all = identity?.confirmed { return .any }
        guard case .slots(var wanted) = scope else { return .all }
        if let identity, case .slots(let slots) = identity.confirmed {
            let map = map
            let confirmed = (slots + [identity.user.slot]).map(map.shard)
            wanted.removeAll { confirmed.contains(map.shard(of: $0)) }
        } else if let identity {
            wanted.append(identity.user.slot)
        }
        return wanted.isEmpty ? .any : .of(wanted)
    }

    /// The shard of one identifier, unless the request of `identity` has confirmed it.
    package func fresh<Kind>(_ id: Identifier<Kind>, for identity: Identity?) -> Freshness {
        fresh(.slots([id.slot]), for: identity)
    }

    /// Calls `next` once the rows here are as new as asked for, or with why that can't be had.
    /// The barrier includes the meta shard whenever the lease on the key is over, or if asked to.
    package func confirm(
        _ freshness: Freshness, renewingKey: Bool = false,
        _ next: @escaping @Sendable (ServiceError?) -> Void
    ) {
        let wanted: [Slot]?
        switch freshness {
        case .any: return next(nil)
        case .of(let some): wanted = some
        case .all: wanted = nil
        }
        // A single node is always up to date.
        if isAlone { return next(nil) }
        if let refusal = outsiderRefusal { return next(refusal) }
        let nowMs = monotonicMs
        let withMeta = renewingKey || !leases.holds(ShardMap.meta, nowMs: nowMs)
        if wanted == [], !withMeta { return next(nil) }
        let isAsked = store.confirm(slots: wanted, withMeta: withMeta) { [leases] error in
            if withMeta, error == nil { leases.renew(ShardMap.meta, from: nowMs) }
            next(error)
        }
        if !isAsked { next(.overloaded) }
    }

    /// The same for all shards that are not down, with the events of remote ones told, too.
    package func confirmEvents(_ next: @escaping @Sendable (ServiceError?) -> Void) {
        let remote = store.owners.remote
        confirm(.all) { [self] error in
            if error != nil || remote.isEmpty && store.owners.remote.isEmpty { return next(error) }
            // A source's reply comes behind all that it has applied.
            let done: Answer<Void> = {
                if case .failure(let error) = $0 { next(error) } else { next(nil) }
            }
            readAdmitted(.any, for: .node, done) { queries in
                try queries.prefetch(queries.shards.dataShards) {
                    try queries.feeds.turn(of: UInt16($0))
                }
            }
        }
    }

    // MARK: Reading

    /// Answers with what `body` finds in rows that are new enough. It runs on a read lane when it
    /// is the asker's turn, and is refused for a closed account.
    package func read<Value>(
        _ freshness: Freshness, for asker: Asker, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        if let refusal = work.refusal(of: asker) { return refuse(answer, refusal) }
        run(freshness, for: asker, on: readLane(for: asker), answer) { [self] read in
            // What ran while this waited may have used up the share.
            if !read.isBegun, let refusal = work.refusal(of: asker) { throw refusal }
            return try work.measure(asker) { Result { try body(queries(read, for: asker)) } }.get()
        }
    }

    /// Reads for a call that goes on: a refusal goes to `answer`, what was found to `next`.
    package func read<Found, Value>(
        _ freshness: Freshness, for asker: Asker, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Found,
        then next: @escaping @Sendable (Found) -> Void
    ) {
        read(freshness, for: asker, unlessRefused(answer, next), body)
    }

    /// Reads for a signed-in user, from rows that are up to date within `scope`.
    package func read<Value>(
        _ scope: ReadScope, by identity: Identity, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        read(fresh(scope, for: identity), for: .user(identity.user), answer) { [self] queries in
            try requireSignedIn(identity, queries)
            return try body(queries)
        }
    }

    /// The same for a call that goes on.
    package func read<Found, Value>(
        _ scope: ReadScope, by identity: Identity, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Found,
        then next: @escaping @Sendable (Found) -> Void
    ) {
        read(scope, by: identity, unlessRefused(answer, next), body)
    }

    /// Reads for a request that has passed its limits already. The asker pays for the work, but is
    /// refused neither for it nor for a closed account.
    ///
    /// - Parameter ifUnread: the refusal to give, instead of the cause, if `body` cannot run.
    package func readAdmitted<Value>(
        _ freshness: Freshness, for asker: Asker, ifUnread: ServiceError? = nil,
        _ answer: @escaping Answer<Value>, _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        let unread: Answer<Value> = { answer($0.mapError { $0.isPassing ? ifUnread ?? $0 : $0 }) }
        run(freshness, for: asker, on: readLane(for: asker), unread) { [self] read in
            try work.measure(asker) { Result { try body(queries(read)) } }.get()
        }
    }

    /// Runs one of the node's own long reads, which must not hold up a read lane.
    package func onUpkeepLane<Value>(
        _ freshness: Freshness, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        run(freshness, on: upkeepLane, answer) { [self] in try body(queries($0)) }
    }

    /// The lane of those reads.
    package var upkeepLane: QueryRun<Void>.Lane { { [lanes] in lanes.upkeep.run($0) } }

    /// The lanes on which askers take turns.
    package func readLane(for asker: Asker) -> QueryRun<Void>.Lane {
        { [lanes] in lanes.readers.run(for: asker, $0) }
    }

    /// Runs a query on a lane of the caller's choice. A success is answered on that lane.
    package func run<Value>(
        _ freshness: Freshness, for asker: Asker = .node, on lane: @escaping QueryRun<Value>.Lane,
        _ answer: @escaping Answer<Value>, _ query: @escaping @Sendable (Read) throws -> Value
    ) {
        let run = QueryRun(shards: self, asker: asker, lane: lane, answer: answer, query: query)
        confirm(freshness) { [self] error in
            if let error { return refuse(answer, error) }
            run.enqueue { run.step() }
        }
    }

    /// Questions about the rows of a read. A closed account is refused.
    package func queries(_ read: Read, for asker: Asker = .node) throws -> Queries {
        let queries = Queries(
            read.rows, limits: limits, tails: tails, lists: lists, shards: read.map)
        if case .user(let user) = asker, try !queries.isActive(user) {
            throw ServiceError.accountClosed
        }
        return queries
    }

    /// Runs `body` once over this node's own rows as they are now, on the caller's lane. A closed
    /// account is refused, and so is a read of a shard that the node lacks.
    package func attempt<Value>(for asker: Asker = .node, _ body: (Queries) throws -> Value)
        -> Result<
            Value, ServiceError
        >
    {
        Result { try body(queries(Read(reads, isHere: true), for: asker)) }.mapError(refusal(for:))
    }

    /// What a client hears of an error in a query.
    func refusal(for error: any Error) -> ServiceError {
        switch error {
        case let error as ServiceError: error
        case RemoteError.silent: .shardIsDown
        case RemoteError.pending, TreeError.notHeld: .notHeld
        default: ServiceError(.internal, "see the server's log, incident \(report(error))")
        }
    }

    // MARK: Proposing

    /// Proposes a command; the answer comes on the live lane once it is applied, or from another
    /// lane when it could not be proposed. One that withdraws access is answered only when it holds
    /// on all nodes.
    package func propose(_ command: Command, answer: @escaping Answer<CommandResult>) {
        let terms = command.terms
        guard !isAlone, terms.effect == .revocation else {
            return submit(command, terms, answer: answer)
        }
        submit(command, terms) { [self] result in
            guard case .success = result else { return answer(result) }
            afterLeases { [live] in live.runCompletion { answer(result) } }
        }
    }

    private func submit(
        _ command: Command, _ terms: CommandTerms, answer: @escaping Answer<CommandResult>
    ) {
        if let refusal = refusal(of: command, terms) { return refuse(answer, refusal) }
        let bytes = CommandCodec.encode(command)
        let isTaken =
            if let slot = terms.partitions.first {
                store.submit(bytes, for: slot, waiter: ChatWaiter(answer))
            } else { store.submit(bytes, to: ShardMap.meta, waiter: ChatWaiter(answer)) }
        if !isTaken { refuse(answer, .overloaded) }
    }

    /// Proposes a command; a refusal goes to `answer`, anything else to `next`, on the live lane.
    package func propose<Value>(
        _ command: Command, orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable (CommandResult) -> Void
    ) {
        propose(command) { result in
            switch result {
            case .failure(let error), .success(.refused(let error)): answer(.failure(error))
            case .success(let result): next(result)
            }
        }
    }

    /// Proposes commands one after the other, up to the first refusal. If this node would refuse
    /// any of them now, it proposes none.
    package func propose<Value>(
        inTurn commands: [Command], orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable () -> Void
    ) {
        for command in commands.dropFirst() {
            if let refusal = refusal(of: command, command.terms) { return refuse(answer, refusal) }
        }
        guard !isAlone, commands.contains(where: { $0.terms.effect == .revocation }) else {
            return submit(inTurn: commands[...], orRefuse: answer, next)
        }
        // A device that is not found may have been signed out by a try whose answer was lost.
        let refused: Answer<Value> = { [self] result in
            guard case .failure(let error) = result, error.code == .notFound else {
                return answer(result)
            }
            afterLeases { answer(.failure(error)) }
        }
        // The wait comes last, so that it opens no gap between the commands.
        submit(inTurn: commands[...], orRefuse: refused) { [self] in
            afterLeases { [live] in live.runCompletion(next) }
        }
    }

    private func submit<Value>(
        inTurn commands: ArraySlice<Command>, orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable () -> Void
    ) {
        guard let first = commands.first else { return next() }
        submit(first, first.terms) { [self] result in
            switch result {
            case .failure(let error), .success(.refused(let error)): answer(.failure(error))
            case .success: submit(inTurn: commands.dropFirst(), orRefuse: afterChange(answer), next)
            }
        }
    }

    /// Proposes commands side by side; `next` learns whether any was applied.
    package func propose(
        together commands: [Command], orRefuse answer: @escaping Answer<Void>,
        _ next: @escaping @Sendable (_ hasChanged: Bool) -> Void
    ) {
        if commands.isEmpty { return next(false) }
        let round = Mutex((left: commands.count, hasChanged: false, failure: ServiceError?.none))
        for command in commands {
            propose(command) { result in
                let now = round.withLock { round in
                    round.left -= 1
                    switch result {
                    // An unknown outcome outweighs a refusal.
                    case .failure(let error) where error.code == .noQuorum: round.failure = error
                    case .failure(let error): round.failure = round.failure ?? error
                    case .success(.refused(.olderNodes)):
                        round.failure = round.failure ?? .olderNodes
                    case .success(.refused): break
                    case .success: round.hasChanged = true
                    }
                    return round
                }
                guard now.left == 0 else { return }
                if let failure = now.failure {
                    answer(.failure(now.hasChanged ? failure.afterChange : failure))
                } else {
                    next(now.hasChanged)
                }
            }
        }
    }

    // MARK: Refusals and time

    /// Whether commands for a slot are refused because a table is in quarantine.
    package func isDamaged(_ slot: Slot) -> Bool { disk.isOverCorruption(slot) }

    /// Why this node does not take a command to the log now; nil if it does.
    private func refusal(of command: Command, _ terms: CommandTerms) -> ServiceError? {
        if terms.level == .newest, level < .newest { return .olderNodes }
        return outsiderRefusal ?? disk.refusal(of: command, terms)
            ?? (isStopping ? .overloaded : nil)
    }

    /// A node without replicas refuses at once. Otherwise its callers would wait for a timeout.
    private var outsiderRefusal: ServiceError? {
        guard meters.isOut.load(ordering: .relaxed) || meters.isHeldBack else { return nil }
        return ServiceError(
            .unavailable, "this node is no part of its cluster: use another node",
            retryAfterMs: StoreLimits.retryMs)
    }

    /// Answers a refusal from another thread than the caller's.
    package func refuse<Value>(_ answer: @escaping Answer<Value>, _ error: ServiceError) {
        later { answer(.failure(error)) }
    }

    /// Logs an error that is no client's fault, and returns the number under which it is logged.
    package func report(_ error: any Error) -> UInt64 {
        let number = meters.incidents.add(1, ordering: .relaxed).newValue
        notice("incident \(number): \(error)")
        return number
    }

    /// Runs a short `job` off the caller's thread.
    package func later(_ job: @escaping @Sendable () -> Void) { lanes.answers.submit(job) }

    /// Runs a short `job` after a delay, unless the node stops first.
    package func later(after delay: Duration, _ job: @escaping @Sendable () -> Void) {
        lanes.timer.submit(after: delay, job)
    }

    /// The same for a job that recurs, and may come later while the node is idle (``Ticker``).
    package func onTick(after delay: Duration, _ job: @escaping @Sendable () -> Void) {
        store.ticker.submit(after: delay, on: lanes.timer, job)
    }

    /// Milliseconds since 1970.
    package var wallMs: Milliseconds { clock.wallMilliseconds() }

    /// Milliseconds on a clock that is never set.
    package var monotonicMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }
}

/// Makes the answer for one step of a call: a refusal ends the call, anything else goes to `next`.
package func unlessRefused<Step, Value>(
    _ answer: @escaping Answer<Value>, _ next: @escaping @Sendable (Step) -> Void
) -> Answer<Step> {
    { result in
        switch result {
        case .success(let step): next(step)
        case .failure(let error): answer(.failure(error))
        }
    }
}

/// Makes the answer for the steps of a call behind its first change, which must not end in a plain
/// refusal (``ServiceError/afterChange``).
package func afterChange<Value>(_ answer: @escaping Answer<Value>) -> Answer<Value> {
    { answer($0.mapError(\.afterChange)) }
}
