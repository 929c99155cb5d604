import ChatEngine
import ChatModel
import ChatSearch
import Replication
import SearchIndex
import Session
import ShardStore

/// Searches the index of this node for messages that the asker may read now.
///
///     confirm that the rows here are up to date ──▶ indexer: what is there? ──▶ search lane:
///         rights from the rows, search with the rights as a filter, each hit's entry from the rows
///
/// The rows that rights and entries come from are newer than the index that is searched. So nothing
/// is shown that may not be read any more, and nothing counted.
final class Searches: SearchPort {
    private let shards: Shards
    /// The shards that have an index.
    private let founders: ShardMap
    private let indexer: SearchIndexer
    private let touches: SearchTouches
    private let names: Names
    private let work: WorkShares
    private let lanes: FairLanes

    init(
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

    /// Messages that the asker may read now and that are as asked.
    func search(
        _ query: SearchQuery, for identity: Identity, answer: @escaping Answer<SearchView>
    ) {
        let asker = Asker.user(identity.user)
        if let refusal = work.refusal(of: asker) { return shards.refuse(answer, refusal) }
        var cursor: SearchCursor?
        if let text = query.cursor {
            cursor = SearchCursor(text, query.sort)
            if cursor == nil {
                let error = ServiceError(.invalidArgument, "cursor: is not one of ours")
                return shards.refuse(answer, error)
            }
        }
        let wanted =
            query.conversation.map { [founders.shard(of: $0.slot)] } ?? founders.dataShards
        shards.confirm(shards.fresh(.search(query.text, in: query.conversation), for: identity)) {
            [self, cursor] error in
            if let error { return shards.refuse(answer, error) }
            let isAsked = indexer.look(wanted) { [self] views in
                let isQueued = lanes.run(for: asker) { [self] in
                    let found = work.measureOrRefuse(asker) {
                        find(query, cursor, identity.user, views)
                    }
                    answer(found)
                }
                if !isQueued { shards.refuse(answer, .overloaded) }
            }
            if !isAsked { shards.refuse(answer, .overloaded) }
        }
    }

    private func find(
        _ query: SearchQuery, _ cursor: SearchCursor?, _ asker: UserID,
        _ views: [GroupID: SearchShardView]
    ) -> Result<SearchView, ServiceError> {
        // This comes before the snapshot, which may lack whatever is applied after it.
        let unlisted = touches.unlisted.look()
        return shards.attempt(for: .user(asker)) { queries in
            do {
                var search = try SearchRun(
                    query, cursor, asker: asker, queries: queries, unlisted: unlisted,
                    views: views, shards: founders, names: names, clock: shards.clock)
                return try search.run()
            } catch let error as SearchError {
                indexer.noteCorruption(error)
                _ = shards.report(error)
                throw ServiceError(
                    .unavailable, "the search index cannot be read now",
                    retryAfterMs: StoreLimits.retryMs)
            }
        }
    }
}
