import ChatEngine
package import ChatModel
package import ChatSearch
import Replication
import SearchIndex
package import Session
import ShardStore

/// Searches: over the index of this node, for messages that the asker may read now.
///
///     confirm that the rows here are up to date ──▶ indexer: what is there? ──▶ search lane:
///         rights from the rows, search with the rights as a filter, each hit's entry from the rows
///
/// The rows that rights and entries come from are newer than the index that is searched. So nothing
/// is shown that may not be read any more, and nothing counted.
extension ChatNode {
    /// How the search index stood a moment ago. Any thread.
    package func searchReport() -> SearchReport { searchFigures.get() }

    /// Messages that the asker may read now and that are as asked.
    package func search(
        _ query: SearchQuery, for identity: Identity, answer: @escaping Answer<SearchView>
    ) {
        let asker = Asker.user(identity.user)
        if let refusal = quotas.work.refusal(of: asker) { return refuse(answer, refusal) }
        var cursor: SearchCursor?
        if let text = query.cursor {
            cursor = SearchCursor(text, query.sort)
            if cursor == nil {
                let error = ServiceError(.invalidArgument, "cursor: is not one of ours")
                return refuse(answer, error)
            }
        }
        let wanted =
            query.conversation.map { [shards.shard(of: $0.slot)] }
            ?? shards.all.filter { $0 != ShardMap.meta }
        confirm(fresh(.search(query.text, in: query.conversation), for: identity)) {
            [self, cursor] error in
            if let error { return refuse(answer, error) }
            let isAsked = indexer.look(wanted) { [self] views in
                let isQueued = searchers.run(for: asker) { [self] in
                    let found = quotas.work.measureOrRefuse(asker) {
                        find(query, cursor, identity.user, views)
                    }
                    answer(found)
                }
                if !isQueued { refuse(answer, .overloaded) }
            }
            if !isAsked { refuse(answer, .overloaded) }
        }
    }

    private func find(
        _ query: SearchQuery, _ cursor: SearchCursor?, _ asker: UserID,
        _ views: [GroupID: SearchShardView]
    ) -> Result<SearchView, ServiceError> {
        // Before the rows are looked at: what comes behind this they may lack.
        let unlisted = touches.unlisted.look()
        return attempt(for: .user(asker)) { queries in
            do {
                var search = try SearchRun(
                    query, cursor, asker: asker, queries: queries, unlisted: unlisted,
                    views: views, shards: shards, names: names, clock: seams.clock)
                return try search.run()
            } catch let error as SearchError {
                indexer.noteCorruption(error)
                _ = report(error)
                throw ServiceError(
                    .unavailable, "the search index cannot be read now",
                    retryAfterMs: StoreLimits.retryMs)
            }
        }
    }
}
