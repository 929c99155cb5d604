import ChatEngine
import ChatModel
package import NodeCore
import Session

/// What a call comes to, as decided over fresh rows.
enum Plan<Output: Sendable>: Sendable {
    case answer(Output)
    /// Commands in turn, then an answer from the rows as they are after them. `bots` are those
    /// that the commands may make members.
    case change([PeopleCommand], bots: [UserID] = [], @Sendable (Queries) throws -> Output)
    /// Steps of its own, which end with the answer.
    case run(@Sendable (@escaping Answer<Output>) -> Void)
}

extension Plan where Output == Void {
    static func change(_ commands: [PeopleCommand]) -> Plan { .change(commands) { _ in } }
}

/// Makes a ``Plan`` over fresh rows, and carries it out.
package struct PlanRunner: Sendable {
    let shards: Shards
    private let work: WorkShares

    package init(shards: Shards, work: WorkShares) {
        self.shards = shards
        self.work = work
    }

    /// - Parameter identity: who pays for the work; nil for the node itself.
    @_optimize(none)
    func carryOut<Output>(
        for identity: Identity?, _ answer: @escaping Answer<Output>,
        _ plan: @escaping @Sendable (Queries) throws -> Plan<Output>
    ) {
        let asker = identity.map { Asker.user($0.user) } ?? .node
        shards.read(shards.fresh(.all, for: identity), for: asker, orRefuse: answer) {
            [shards] queries in
            if let identity { try shards.requireSignedIn(identity, queries) }
            return try plan(queries)
        } then: { [self] plan in
            switch plan {
            case .answer(let found): answer(.success(found))
            case .run(let steps): steps(answer)
            case .change(let commands, let bots, let show):
                work.charge(asker, WorkShares.change * commands.count)
                let whole = commands.map { Command.people($0).with(bots: bots) }
                shards.propose(inTurn: whole, orRefuse: answer) { [self] in
                    // The change is made, so its answer must not meet a rate limit.
                    shards.read(
                        .any, for: .node, whole.isEmpty ? answer : afterChange(answer), show)
                }
            }
        }
    }
}
