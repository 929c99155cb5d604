import ChatEngine
import ChatModel
import NodeCore
package import Routing
import Session
import WireProtocol

/// A part of the node that answers HTTP calls.
package protocol Feature: Sendable {
    func addRoutes(to routes: inout FeatureRoutes)
}

/// The table of routes while the features fill it, with the usual shapes of their handlers.
///
/// The methods are not optimized, because a specialized copy for each endpoint would only lengthen
/// the build.
package struct FeatureRoutes {
    /// Takes the handlers of any other shape.
    package var table = Routes()
    private let plans: PlanRunner

    package init(_ features: [any Feature], plans: PlanRunner) {
        self.plans = plans
        for feature in features { feature.addRoutes(to: &self) }
    }

    /// A call that changes something: `make` looks at fresh rows, and decides on a ``Plan``.
    ///
    /// - Parameters:
    ///   - onlyPeople: refuses bots.
    ///   - limit: counts the call against a rate of the user, and gives the refusal above it.
    @_optimize(none)
    mutating func plan<Input, Output>(
        _ endpoint: Endpoint<Input, Output>, onlyPeople: Bool = false,
        limit: (@Sendable (UserID) -> ServiceError?)? = nil,
        _ make: @escaping @Sendable (Call<Input>, Queries) throws -> Plan<Output>
    ) {
        table.on(endpoint, reading: .all) { [plans] call, answer in
            if onlyPeople, call.identity.isProgram {
                return plans.shards.refuse(answer, .onlyPeople)
            }
            if let refusal = limit?(call.user) { return plans.shards.refuse(answer, refusal) }
            plans.carryOut(for: call.asker, answer) { try make(call, $0) }
        }
    }

    /// A call that only reads, at its asker's expense, from rows that are fresh within `scope`.
    @_optimize(none)
    mutating func read<Input, Output>(
        _ endpoint: Endpoint<Input, Output>,
        scope: @escaping @Sendable (Input) -> ReadScope = { _ in .all },
        _ find: @escaping @Sendable (Call<Input>, Queries) throws -> Output
    ) {
        let shards = plans.shards
        table.on(endpoint, reading: .of(endpoint.request, scope)) { call, answer in
            guard let asker = call.asker else {
                return shards.read(.all, for: .node, answer) { try find(call, $0) }
            }
            shards.read(scope(call.input), by: asker, answer) { try find(call, $0) }
        }
    }
}

extension ReadScope {
    static func of<Kind>(_ id: Identifier<Kind>) -> ReadScope { .slots([id.slot]) }
}

extension Optional {
    /// What a query has found, or else the refusal.
    func or(_ refusal: @autoclosure () -> ServiceError) throws -> Wrapped {
        guard let self else { throw refusal() }
        return self
    }
}
