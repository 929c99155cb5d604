import Bytes
package import ChatEngine
package import ChatModel
package import Platform
package import Replication
import SearchIndex

/// This node's indexes at one moment, and the search over them and over those of its sources.
///
/// Each source does a ``SearchRun`` over its shards. That takes up to three rounds:
///
/// 1. For relevance or `in:`, the parts agree on their ``SearchTerms``.
/// 2. A cursor by relevance is only a number, so they find the place of the last hit shown.
/// 3. They send their hits behind that place.
///
/// If nothing is found, one more round asks for a ``Suggestion``.
package struct Searcher: Sendable {
    let views: [GroupID: SearchShardView]
    let unconfirmed: [GroupID]
    let unlisted: UnlistedConversations.Look
    let founders: ShardMap
    let names: Names
    let clock: any Clock
    /// A question must have the same bytes each time that the query runs.
    private let nowMs: Milliseconds

    /// Make it before the snapshot of the rows.
    ///
    /// - Parameter unconfirmed: the shards that were remote before the views were taken. If one is
    ///   local by the time of the read, its view may lack messages.
    package init(
        views: [GroupID: SearchShardView], unconfirmed: [GroupID],
        unlisted: UnlistedConversations.Look, founders: ShardMap, names: Names, clock: any Clock
    ) {
        (self.views, self.unconfirmed, self.unlisted) = (views, unconfirmed, unlisted)
        (self.founders, self.names, self.clock) = (founders, names, clock)
        nowMs = clock.wallMilliseconds()
    }

    /// Whether one of the indexes has been thrown away since, so that its files may be gone.
    package var isOutdated: Bool { views.values.contains { $0.life.isOver } }

    /// One page of hits. It also throws ``RemoteError``.
    package func search(
        _ query: SearchQuery, _ cursor: SearchCursor?, for asker: UserID,
        in queries: ChatQueries<ClusterRows>
    ) throws -> SearchView {
        let limit = min(max(query.limit ?? SearchQuery.limitDefault, 1), SearchQuery.limitMax)
        var question = SearchQuestion(asker: asker, query: query, nowMs: nowMs, count: limit)
        var rank = 0
        switch cursor {
        case .message(let atMs, let conversation, let seq):
            question.after = SearchPosition(
                time: atMs, key: DocumentKey(conversation: SearchID(conversation), seq: seq))
        case .rank(let count): rank = count
        case nil: break
        }
        let isHere =
            query.conversation.map { queries.isLocal($0.slot) } ?? (queries.view.remote == nil)
        let run = isHere ? try SearchRun(question, rank: rank, queries: queries, on: self) : nil
        var begun = run
        var view =
            try begun?.run()
            ?? gather(&question, behind: rank, queries).view(query.sort, behind: rank)
        guard cursor == nil, view.hits.isEmpty, !view.isPartial else {
            return view
        }
        let suggestions =
            try run.map { [try Self.suggestion($0)] }
            ?? queries.gather(Suggestion.Question(question), over: sole(query, queries)) {
                try Self.suggestion(SearchRun(question, queries: $0, on: self))
            }.parts
        view.suggestion =
            suggestions.filter { !$0.text.isEmpty }
            .min { ($0.changes, $0.text) < ($1.changes, $1.text) }?.text
        return view
    }

    private static func suggestion(_ run: SearchRun) throws -> Suggestion {
        var suggester = Suggester(run)
        return try suggester.suggestion()
    }

    /// The only shard that a query needs, if there is one.
    private func sole(_ query: SearchQuery, _ queries: SearchRun.Queries) -> [UInt32]? {
        query.conversation.map { [queries.shards.shard(of: $0.slot)] }
    }

    /// Answers another node's question within the scope of `queries`.
    package func answer(
        _ kind: QuestionKind, _ bytes: [UInt8], in queries: ChatQueries<ClusterRows>
    ) throws -> [UInt8] {
        let question = try SearchQuestion(unpacking: bytes)
        if kind == .search { return try part(question, queries).packed }
        let run = try SearchRun(question, queries: queries, on: self)
        return try kind == .suggestion ? Self.suggestion(run).packed : run.terms().packed
    }

    private func part(_ question: SearchQuestion, _ queries: SearchRun.Queries) throws -> SearchPart
    {
        var run = try SearchRun(question, queries: queries, on: self)
        var part = try run.part()
        if !question.wantsEntries { part.hits = part.hits.map { .init(position: $0.position) } }
        part.trim(toBytes: SearchLimits.partBytesMax)
        return part
    }

    /// - Parameter question: gets the terms on which the parts have agreed.
    private func gather(
        _ question: inout SearchQuestion, behind rank: Int, _ queries: SearchRun.Queries
    )
        throws -> SearchPart
    {
        let (first, sole) = (question, sole(question.query, queries))
        func merged(_ question: SearchQuestion) throws -> SearchPart {
            let found = try queries.gather(question, over: sole) { try part(question, $0) }
            if found.isPartial, sole != nil { throw RemoteError.silent }
            var all = SearchPart(merging: found.parts, count: question.count)
            if found.isPartial { all.isPartial = true }
            return all
        }
        // Even a sole part needs fixed scores, if a place is to hold from one round to the next.
        if rank > 0 || sole == nil && (first.query.sort == .relevance || first.namesConversations) {
            let found = try queries.gather(SearchTerms.Question(first), over: sole) {
                try SearchRun(first, queries: $0, on: self).terms()
            }
            question.terms = found.parts.reduce(into: SearchTerms()) { $0.add($1) }
        }
        if rank == 0 { return try merged(question) }
        let room = SearchRequest.limitMax - rank
        guard room > 0 else { return SearchPart(isPartial: true) }
        (question.count, question.wantsEntries) = (rank, false)
        var before = try merged(question)
        guard before.hits.count == rank, let last = before.end else {
            (before.hits, before.end, before.atLeast) = ([], nil, 0)
            return before
        }
        (question.after, question.count, question.wantsEntries) = (
            last, min(first.count, room), true
        )
        var page = try merged(question)
        if before.isPartial { page.isPartial = true }
        if page.hits.count == room { (page.end, page.isPartial) = (nil, true) }
        return page
    }
}
