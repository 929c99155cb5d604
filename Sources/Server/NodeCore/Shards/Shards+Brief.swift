import ChatEngine
package import ChatModel
import Platform
package import Session

/// Queries that usually need few rows, tried by a thread that must not wait, such as an event loop.
extension Shards {
    /// As ``attempt(for:_:)``, but nil if `body` throws, or needs the disk or many rows.
    package func attemptBriefly<Value>(for asker: Asker = .node, _ body: (Queries) throws -> Value)
        -> Value?
    {
        let budget = RowBudget(rows: NodeLimits.briefRowsMax)
        let value = MemoryOnly.attempt {
            try body(queries(Read(reads, isHere: true, budget: budget), for: asker))
        }
        return budget.isExceeded ? nil : value
    }

    /// As ``read(_:by:orRefuse:_:then:)``. A single node needs no barrier, so it tries `body` at
    /// once, and may call `next` inline.
    package func readBriefly<Found, Value>(
        _ scope: ReadScope, by identity: Identity, orRefuse answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Found,
        then next: @escaping @Sendable (Found) -> Void
    ) {
        let freshness = fresh(scope, for: identity)
        readBriefly(freshness, for: .user(identity.user), unlessRefused(answer, next)) {
            [self] queries in
            try requireSignedIn(identity, queries)
            return try body(queries)
        }
    }

    /// The same for ``read(_:for:_:_:)``: a success may be answered inline.
    package func readBriefly<Value>(
        _ freshness: Freshness, for asker: Asker, _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        if isAlone, !isStopping, work.refusal(of: asker) == nil,
            let found = work.measure(asker, { attemptBriefly(for: asker, body) })
        {
            return answer(.success(found))
        }
        read(freshness, for: asker, answer, body)
    }
}
