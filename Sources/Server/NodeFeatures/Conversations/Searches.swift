package import ChatEngine
package import ChatModel
package import ChatSearch
package import NodeCore
import Replication
import Routing
import SearchIndex
package import Session
import ShardStore
import WireProtocol

/// Searches the indexes of this node and its sources for messages that the asker may read now.
///
///     confirm that the rows here are up to date ──▶ indexer: what is there? ──▶ search lane:
///         rights from the rows, search with the rights as a filter, each hit's entry from the rows
///
/// The rows that rights and entries come from are newer than the index that is searched. So nothing
/// is shown that may not be read any more, and nothing counted.
package final class Searches: Feature {
    /// A search begins again at most so often because an index was thrown away under it.
    private static let repeatsMax = 3

    private let shards: Shards
    /// The shards that have an index.
    private let founders: ShardMap
    private let indexer: SearchIndexer
    private let touches: SearchTouches
    private let names: Names
    private let work: WorkShares
    private let lanes: FairLanes

    package init(
        shards: Shards, indexer: SearchIndexer, touches: SearchTouches, names: Names,
        work: WorkShares, lanes: FairLanes
    ) {
        self.shards = shards
        founders = shards.map.with([])
        self.indexer = indexer
        self.touches = touches
        self.names = names
        self.work = work
        self.lanes = lanes
    }

    /// Handles the search over HTTP.
    package func addRoutes(to routes: inout FeatureRoutes) {
        let endpoint = PageCalls.searchMessages
        let barrier = ReadBarrier.of(endpoint.request) { .search($0.text, in: $0.conversation) }
        routes.table.on(endpoint, reading: barrier) { [self] in
            search($0.input, for: $0.identity, answer: $1)
        }
    }

    /// Messages that the asker may read now and that are as asked.
    package func search(
        _ query: SearchQuery, for identity: Identity, answer: @escaping Answer<SearchView>
    ) {
        let asker = Asker.user(identity.user)
        if let refusal = work.refusal(of: asker) { return shards.refuse(answer, refusal) }
        var cursor: SearchCursor?
        if let text = query.cursor {
            cursor = SearchCursor(text, query.sort)
            if cursor == nil {
                let error = ServiceError.invalid("cursor", "is not one of ours")
                return shards.refuse(answer, error)
            }
        }
        let wanted =
            query.conversation.map { [founders.shard(of: $0.slot)] } ?? founders.dataShards
        let freshness = shards.fresh(.search(query.text, in: query.conversation), for: identity)
        read(wanted, freshness, for: asker, answer) { [self, cursor] searcher, read in
            // What ran while this waited may have used up the share.
            if !read.isBegun, let refusal = work.refusal(of: asker) { throw refusal }
            let queries = try shards.queries(read, for: asker)
            try shards.requireSignedIn(identity, queries)
            return try measure(asker) {
                try searcher.search(query, cursor, for: identity.user, in: queries)
            }
        }
    }

    /// Answers the question of a node that lacks some shards. That node has admitted the asker.
    package func answer(
        _ kind: QuestionKind, _ bytes: [UInt8], for versions: [ShardVersion], by asker: Asker,
        _ answer: @escaping Answer<[UInt8]>
    ) {
        read(founders.dataShards, .all, for: asker, answer) { [self] searcher, read in
            try measure(asker) {
                try searcher.answer(
                    kind, bytes, in: shards.queries(read).narrowed(toAnswerFor: versions))
            }
        }
    }

    /// Passes the barrier, looks at the indexes, and only then takes the rows.
    private func read<Value>(
        _ indexes: [GroupID], _ freshness: Freshness, for asker: Asker, repeats: Int = 0,
        _ answer: @escaping Answer<Value>,
        _ body: @escaping @Sendable (Searcher, Read) throws -> Value
    ) {
        let answerOrRepeat: Answer<Value?> = unlessRefused(answer) { [self] found in
            if let found { return answer(.success(found)) }
            read(indexes, freshness, for: asker, repeats: repeats + 1, answer, body)
        }
        shards.confirm(freshness) { [self] error in
            if let error { return shards.refuse(answer, error) }
            let remote = shards.map.dataShards.filter { !shards.isLocal($0) }
            let isAsked = indexer.look(indexes) { [self] views in
                let searcher = Searcher(
                    views: views, unconfirmed: remote, unlisted: touches.unlisted.look(),
                    founders: founders, names: names, clock: shards.clock)
                let lane: QueryRun<Value>.Lane = { [lanes] in lanes.run(for: asker, $0) }
                shards.run(.any, for: asker, on: lane, answerOrRepeat) { [self] rows -> Value? in
                    do { return try body(searcher, rows) } catch let error as SearchError {
                        if searcher.isOutdated, repeats < Self.repeatsMax { return nil }
                        throw report(error)
                    }
                }
            }
            if !isAsked { shards.refuse(answer, .overloaded) }
        }
    }

    /// Charges the asker for a search.
    private func measure<Value>(_ asker: Asker, _ search: () throws -> Value) throws -> Value {
        try work.measure(asker) { Result(catching: search) }.get()
    }

    /// Has an index that cannot be read made anew, and returns the refusal for the client.
    private func report(_ error: SearchError) -> ServiceError {
        indexer.noteCorruption(error)
        _ = shards.report(error)
        return ServiceError(
            .unavailable, "the search index cannot be read now", retryAfterMs: StoreLimits.retryMs)
    }
}
