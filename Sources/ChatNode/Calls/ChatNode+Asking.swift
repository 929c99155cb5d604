import ChatEngine
import ChatModel
import LSMTree
import Platform
import Replication
import Session
import ShardStore
import Synchronization

/// The three ways off the caller's thread: to a read lane, to a hash lane, to the log.
extension ChatNode {
    typealias Queries = ChatQueries<Snapshot>

    /// How new the rows must be that a question is answered from.
    enum Freshness: Equatable, Sendable {
        /// As this node has them.
        case any
        /// Everything that was acknowledged anywhere before, in these shards.
        case of([GroupID])
        /// The same, in all shards.
        case all
    }

    /// The shard of an identifier, for ``Freshness/of(_:)``.
    func fresh<Kind>(_ ids: Identifier<Kind>...) -> Freshness { fresh(ids) }

    /// The shards of identifiers.
    func fresh<Kind>(_ ids: [Identifier<Kind>]) -> Freshness { fresh(.slots(ids.map(\.slot))) }

    /// The shards of a scope, less those that the request of `identity` has confirmed already. A
    /// socket has confirmed nothing, not even that its account is still open.
    func fresh(_ scope: ReadScope, for identity: Identity? = nil) -> Freshness {
        if cluster.isAlone { return .any }
        var wanted = owners(of: scope)
        if let identity, let confirmed = identity.confirmed {
            wanted.subtract(owners(of: confirmed))
            wanted.remove(shards.shard(of: identity.user.slot))
        } else if let identity {
            wanted.insert(shards.shard(of: identity.user.slot))
        }
        return wanted.isEmpty ? .any : .of(wanted.sorted())
    }

    /// The same for one identifier.
    func fresh<Kind>(_ id: Identifier<Kind>, for identity: Identity?) -> Freshness {
        fresh(.slots([id.slot]), for: identity)
    }

    private func owners(of scope: ReadScope) -> Set<GroupID> {
        switch scope {
        case .slots(let slots): Set(slots.map(shards.shard))
        case .all: Set(shards.all)
        }
    }

    /// Answers with what `body` finds in rows that are new enough, on a read lane, when it is the
    /// asker's turn.
    func read<Value>(
        _ freshness: Freshness, for asker: Asker, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        read(freshness, for: asker, answer, { try body($0) }, then: {})
    }

    /// As ``read(_:for:_:_:)``; when `body` gives nil, `next` runs and sees to the answer.
    func read<Value>(
        _ freshness: Freshness, for asker: Asker, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value?,
        then next: @escaping @Sendable () -> Void
    ) {
        if let refusal = quotas.work.refusal(of: asker) { return refuse(answer, refusal) }
        confirm(freshness) { [self] error in
            if let error { return refuse(answer, error) }
            let isQueued = readers.run(for: asker) { [self] in
                switch quotas.work.measureOrRefuse(asker, { attempt(for: asker, body) }) {
                case .success(let value?): answer(.success(value))
                case .success(nil): next()
                case .failure(let error): answer(.failure(error))
                }
            }
            if !isQueued { refuse(answer, .overloaded) }
        }
    }

    /// Reads for a call that goes on: a refusal goes to `answer`, what was found to `next`.
    func read<Found, Value>(
        _ freshness: Freshness, for asker: Asker, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Found,
        then next: @escaping @Sendable (Found) -> Void
    ) {
        read(freshness, for: asker, unlessRefused(answer, next), body)
    }

    /// An answer for one step of a call: a refusal ends the call.
    func unlessRefused<Step, Value>(
        _ answer: @escaping Answer<Value>, _ next: @escaping @Sendable (Step) -> Void
    ) -> Answer<Step> {
        { result in
            switch result {
            case .success(let step): next(step)
            case .failure(let error): answer(.failure(error))
            }
        }
    }

    /// Calls `next` once the rows here are as new as asked for, or with why that can't be had.
    func confirm(_ freshness: Freshness, _ next: @escaping @Sendable (ServiceError?) -> Void) {
        let wanted: [GroupID]
        switch freshness {
        case .any: return next(nil)
        case .of(let some): wanted = some
        case .all: wanted = shards.all
        }
        // Alone this node is all there is.
        if cluster.isAlone { return next(nil) }
        if let refusal = refusalOfOutsider { return next(refusal) }
        if !store.confirm(wanted, done: next) { next(.overloaded) }
    }

    /// Runs `body` over the rows as they are now, on the caller's lane; not for a closed account.
    func attempt<Value>(for asker: Asker = .node, _ body: (Queries) throws -> Value) -> Result<
        Value, ServiceError
    > {
        do {
            let queries = Queries(
                store.tree.snapshot(), limits: configuration.limits, tails: tails,
                shard: { [shards] in UInt16(shards.shard(of: $0)) })
            if case .user(let user) = asker, try !queries.isActive(user) {
                return .failure(.accountClosed)
            }
            return .success(try body(queries))
        } catch let error as ServiceError {
            return .failure(error)
        } catch {
            let incident = report(error)
            return .failure(ServiceError(.internal, "see the server's log, incident \(incident)"))
        }
    }

    /// As ``read(_:for:_:_:)``, for the node's own long reads, which must not hold up a read lane.
    func onUpkeepLane<Value>(
        _ freshness: Freshness, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        confirm(freshness) { [self] error in
            if let error { return refuse(answer, error) }
            if !upkeep.run({ [self] in answer(attempt(body)) }) { refuse(answer, .overloaded) }
        }
    }

    /// Runs `job` on a hash lane, when it is the asker's turn.
    func hash<Value>(
        for asker: Asker, _ answer: @escaping Answer<Value>, _ job: @escaping @Sendable () -> Void
    ) {
        if !hashers.run(for: asker, job) { refuse(answer, .overloaded) }
    }

    /// Answers a refusal from another thread than the caller's.
    func refuse<Value>(_ answer: @escaping Answer<Value>, _ error: ServiceError) {
        later { answer(.failure(error)) }
    }

    /// Proposes a command; a refusal goes to `answer`, anything else to `next`, on the apply lane.
    func propose<Value>(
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

    /// Proposes commands one after the other, up to the first refusal.
    func propose<Value>(
        inTurn commands: [Command], orRefuse answer: @escaping Answer<Value>,
        _ next: @escaping @Sendable () -> Void
    ) {
        guard let first = commands.first else { return next() }
        propose(first, orRefuse: answer) { [self] _ in
            propose(inTurn: Array(commands.dropFirst()), orRefuse: answer, next)
        }
    }

    /// Proposes a command; the answer comes on the apply lane once it is applied, or from another
    /// lane when it could not be proposed.
    func propose(_ command: Command, answer: @escaping Answer<CommandResult>) {
        let shard = command.isMeta ? ShardMap.meta : shards.shard(of: command.slot)
        switch command {
        case .people, .push, .retention, .imported:
            if cluster.level < .discreet { return refuse(answer, .olderNodes) }
        default: break
        }
        if let refusal = refusalOfOutsider ?? storageRefusal(command) {
            return refuse(answer, refusal)
        }
        let isStopping = meters.isStopping.load(ordering: .relaxed)
        if isStopping || !store.submit(CommandCodec.encode(command), to: shard, answer: answer) {
            refuse(answer, .overloaded)
        }
    }
}
