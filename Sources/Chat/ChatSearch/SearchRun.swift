import ChatEngine
import ChatModel
import LSMTree
import Platform
import Replication
import SearchIndex

/// One search under way: rights, the engine, and the entries of the hits, all on one lane.
struct SearchRun {
    typealias Queries = ChatQueries<ClusterRows>
    /// Hits that are looked at in one go when some may have to be passed over for want of a copy.
    private static let copiesMin = 64

    private var query: SearchQuery
    private let queries: Queries
    private let clock: any Clock
    private var meaning: QueryMeaning
    private let names: SearchNames
    private let nowMs: Milliseconds
    /// What is searched: what words and operators say; with `copy`, also what may be a copy.
    private var expression: SearchExpression
    /// Set when messages that hold the query's text as it stands are hits whatever operators say.
    private var copy: SearchCopy?
    private let filter: SearchFilter
    private let snapshot: SearchSnapshot
    private var highlighter: Highlighter
    private let deadlineNs: UInt64
    private let limit: Int
    /// Conversations that the asker has left: what was changed since is not for them.
    private let former: [ConversationID: Sight]
    private let titles: [String: ConversationID]
    /// What all parts of the search have agreed on, if they had to.
    private let shared: SearchTerms?
    /// The places of the hits in `view`.
    private var positions: [SearchPosition] = []
    private var work = SearchLimits.workMax
    /// Where the search is: hits up to here were looked at.
    private var position: SearchPosition?
    /// Hits of earlier parts and of this one that were looked at.
    private var rank = 0
    private var view = SearchView(
        hits: [], cursor: nil, atLeast: 0, isPartial: false, isIndexing: false,
        isSealedNotSearched: false)

    /// A search.
    ///
    /// - Parameters:
    ///   - rank: how many of the best hits were shown before.
    ///   - queries: over rows that are not older than the searcher's views.
    init(_ question: SearchQuestion, rank: Int = 0, queries: Queries, on searcher: Searcher) throws
    {
        let (query, asker, clock) = (question.query, question.asker, searcher.clock)
        self.rank = rank
        position = question.after
        shared = question.terms
        self.query = query
        self.queries = queries
        self.clock = clock
        let nowNs = clock.monotonicNanoseconds()
        deadlineNs = nowNs &+ SearchLimits.nsMax
        limit = question.count
        let rights = try Self.rights(question, queries, searcher.unlisted, nowNs)
        view.isPartial = !rights.isComplete
        view.isSealedNotSearched = try rights.sights.contains {
            try queries.encryption.isEncrypted($0, for: asker)
        }
        nowMs = question.nowMs
        names = SearchNames(asker, queries, searcher.names, rights.sights)
        names.titles = question.terms?.titles ?? [:]
        meaning = Self.meaning(query, names, now: question.nowMs)
        titles = names.titles
        view.notUnderstood = meaning.notUnderstood
        var filter = Self.filter(query)
        filter.spans = rights.spans.map {
            SearchSpan(conversation: SearchID($0.conversation), seqs: $0.seqs)
        }
        former = Dictionary(
            uniqueKeysWithValues: rights.sights.filter(\.hasLeft).map {
                ($0.conversation, $0)
            })
        self.filter = filter
        var snapshots: [SearchSnapshot] = []
        for shard in searcher.founders.dataShards
        where rights.spans.contains(where: {
            searcher.founders.shard(of: $0.conversation.slot) == shard
        }) {
            guard let shardView = searcher.views[shard] else { continue }
            if !shardView.isWhole {
                view.isIndexing = true
            }
            snapshots.append(try shardView.stage.snapshot())
        }
        if searcher.unconfirmed.contains(where: { queries.isLocal($0) }) { view.isIndexing = true }
        snapshot = SearchSnapshot(joining: snapshots)
        expression = meaning.expression
        highlighter = Highlighter(expression)
    }

    private static func rights(
        _ question: SearchQuestion, _ queries: Queries, _ unlisted: UnlistedConversations.Look,
        _ nowNs: UInt64
    ) throws -> Reach {
        let asker = question.asker
        guard let conversation = question.query.conversation else {
            let others = try unlisted.all(queries, nowNs: nowNs)
            var reach = try queries.search.reach(
                of: asker, besides: others.conversations, needsTitles: question.namesConversations)
            if !others.isComplete { reach.isComplete = false }
            return reach
        }
        var reach = Reach()
        if let readable = try queries.search.readable(conversation, by: asker) {
            reach.add(readable)
        } else if try queries.changed(conversation, asker: asker) == nil {
            // One in which nothing was said yet has nothing to find, but is there.
            throw ServiceError(.notFound, "no such conversation")
        }
        return reach
    }

    // MARK: What is asked

    private static func meaning(
        _ query: SearchQuery, _ names: SearchNames, now: Milliseconds
    ) -> QueryMeaning {
        var compiler = QueryCompiler(
            senders: { names.users($0).map { SearchID($0) } },
            conversations: { names.conversations($0).map { SearchID($0) } },
            offset: min(max(query.utcOffsetMinutes, -1_440), 1_440) * 60_000, now: now,
            languages: query.languages)
        var meaning = compiler.meaning(of: query.text)
        if let conversation = query.conversation, let seq = query.replyTo {
            let reply = SearchExpression.word(SearchDocuments.replyTerm(conversation, seq))
            meaning.expression = .all([reply, meaning.expression])
            meaning.copy = meaning.copy.map { .all([reply, $0]) }
        }
        // A message cannot be before the beginning of time, nor behind its end.
        let isNever =
            query.beforeMs.map { before in
                before == 0 || query.afterMs.map { $0 &+ 1 > before &- 1 } ?? false
            } ?? false
        if isNever || query.afterMs == .max { (meaning.expression, meaning.copy) = (.any([]), nil) }
        return meaning
    }

    private static func filter(_ query: SearchQuery) -> SearchFilter {
        var filter = SearchFilter()
        if let from = query.from { filter.senders = [SearchID(from)] }
        for has in query.has { filter.flags.formUnion(has.flags) }
        let low = query.afterMs.map { $0 &+ 1 } ?? 0
        let high = query.beforeMs.map { $0 &- 1 } ?? .max
        if low <= high { filter.times = low...high }
        return filter
    }

    // MARK: As one of several parts

    /// What the other parts must know. A name that is a title elsewhere may count as words here,
    /// which does no harm: nobody asks for those.
    func terms() throws -> SearchTerms {
        guard query.sort == .relevance else { return SearchTerms(titles: titles) }
        let words = meaning.copy.map { SearchExpression.any([expression, $0]) } ?? expression
        return SearchTerms(
            titles: titles,
            frequencies: try snapshot.frequencies(
                for: SearchRequest(words, filter: filter, limit: 0, workMax: work)),
            mayHaveCopy: try meaning.copy.map { try mayHave($0, behind: nil) } ?? false)
    }

    /// The hits with their places, by which they are merged.
    mutating func part() throws -> SearchPart {
        let found = try run()
        return SearchPart(
            hits: zip(positions, found.hits).map { .init(position: $0, shown: $1) },
            end: found.cursor == nil ? nil : position, atLeast: found.atLeast,
            isPartial: found.isPartial, isIndexing: found.isIndexing,
            isSealedNotSearched: found.isSealedNotSearched, notUnderstood: found.notUnderstood)
    }

    // MARK: Trying other words

    /// What the query says, and the languages of its words.
    var asked: (text: String, languages: [String]) { (query.text, query.languages) }

    /// Whether another text has a hit, within the same rights and fields.
    mutating func hasHit(_ text: String) throws -> Bool {
        var other = query
        other.text = text
        return try firstHit(Self.meaning(other, names, now: nowMs).expression) != nil
    }

    /// A term as a message that the asker can read spells it; nil if no such message has it.
    mutating func spelling(of term: [UInt8]) throws -> String? {
        guard let hit = try firstHit(.word(term)), let mark = hit.highlights.first else {
            return nil
        }
        return String(
            decoding: hit.snippet.utf16.dropFirst(mark.start).prefix(mark.length), as: UTF16.self)
    }

    /// Finds the terms that are similar to some words.
    mutating func findSimilar(_ words: inout [SimilarWords], onlyTypos: Bool) throws {
        // Where the asker has left, the index has edits that they may not read. Such a word would
        // take the place of another, and so confirm a guess.
        let left = Set(former.keys.map { SearchID($0) })
        let spans = (filter.spans ?? []).filter { !left.contains($0.conversation) }
        work -= try snapshot.findSimilar(
            &words, within: spans, onlyTypos: onlyTypos, workMax: work / 2)
    }

    /// The newest hit of an expression. All tries share the work and the time of one search.
    private mutating func firstHit(_ wanted: SearchExpression) throws -> SearchHitView? {
        guard work > 0, clock.monotonicNanoseconds() < deadlineNs else { return nil }
        var other = self
        (other.query.sort, other.expression, other.meaning.expression) = (.newest, wanted, wanted)
        other.highlighter = Highlighter(wanted)
        defer { work = other.work }
        return try other.collect(1).hits.first
    }

    // MARK: Searching

    /// Searches as words and operators say. Only when something there may be a copy of the query's
    /// text, which is rare, all is searched again with that: what looks like one has to be read.
    mutating func run() throws -> SearchView {
        var other = self
        let found = try page()
        guard let words = meaning.copy, try mayHave(words, behind: other.position) else {
            return found
        }
        other.expression = .any([meaning.expression, words])
        other.highlighter = Highlighter(other.expression)
        other.copy = SearchCopy(query.text)
        // So much is like the text that there is no time to read it all.
        let all = try other.page()
        if all.isPartial, all.hits.count < found.hits.count { return found }
        self = other
        return all
    }

    /// Whether something of the part that was searched is like `words`.
    private func mayHave(
        _ words: SearchExpression, behind start: SearchPosition?
    ) throws -> Bool {
        // The words of a copy score too, so all parts look for one or none does.
        if query.sort == .relevance, let shared { return shared.mayHaveCopy }
        var filter = filter
        if query.sort == .newest, view.cursor != nil, let position {
            filter.times = filter.times.clamped(to: position.time...UInt64.max)
        }
        let request = SearchRequest(words, filter: filter, limit: 1, after: start, workMax: work)
        return try !snapshot.search(request).hits.isEmpty
    }

    /// The next part of the hits.
    private mutating func page() throws -> SearchView {
        guard !former.isEmpty else { return try collect(limit) }
        // The index also finds edits that the asker may not read. A cursor that counted them, or
        // that was there because of them, would confirm guesses at their text.
        let shownBefore = rank
        rank = 0
        var part = try collect(shownBefore + limit)
        let shown = part.hits.count
        if part.cursor != nil, shown == shownBefore + limit {
            var ahead = self
            ahead.rank = 0
            let next = try ahead.collect(shown + 1)
            if next.hits.count == shown, next.cursor == nil { part.cursor = nil }
        }
        if part.cursor != nil, query.sort == .relevance {
            part.cursor = shown > shownBefore ? SearchCursor.rank(shown).text : nil
        }
        part.hits = Array(part.hits.dropFirst(shownBefore))
        part.atLeast = part.hits.count
        view.cursor = part.cursor
        return part
    }

    /// Searches, and looks up the entries of the hits. What is gone, or is not any more as it is in
    /// the index, is passed over, and more is fetched in its place.
    private mutating func collect(_ limit: Int) throws -> SearchView {
        // By relevance what was shown before is found again and passed over.
        var passed = query.sort == .relevance ? rank : 0
        var isMore = true
        while view.hits.count < limit, isMore {
            // Of words in a row that are no copy, many may have to be passed over.
            let most = max(limit - view.hits.count, copy == nil ? 0 : Self.copiesMin)
            let fetched = min(passed + most + 1, SearchRequest.limitMax)
            let known = view.hits.count
            let found = try snapshot.search(
                SearchRequest(
                    expression, filter: filter,
                    order: query.sort == .newest ? .newest : .relevance, limit: fetched,
                    after: position, workMax: work, frequencies: shared?.frequencies))
            work -= found.work
            var looked = 0
            var dropped = 0
            for hit in found.hits.dropFirst(passed).prefix(most) where view.hits.count < limit {
                // Marking the forms of many words in long texts takes its time too.
                if looked > 0, clock.monotonicNanoseconds() >= deadlineNs {
                    break
                }
                position = hit.position
                looked += 1
                if let shown = try show(hit) {
                    view.hits.append(shown)
                    positions.append(hit.position)
                } else {
                    dropped += 1
                }
            }
            rank += looked
            isMore = found.hits.count > passed + looked
            // Of what may be changed or no copy, only what is looked at is known to be as asked.
            view.atLeast = max(
                view.hits.count,
                former.isEmpty && copy == nil
                    ? known + max(0, found.atLeast - passed - dropped) : 0)
            // The best are so many; what comes behind them is not shown.
            if found.hits.count == SearchRequest.limitMax, !isMore { view.isPartial = true }
            passed = 0
            let isLate = clock.monotonicNanoseconds() >= deadlineNs
            if found.isPartial || (isMore && view.hits.count < limit && (isLate || work <= 0)) {
                view.isPartial = true
                break
            }
        }
        view.cursor = isMore ? cursor : nil
        return view
    }

    /// Behind the last hit that was looked at.
    private var cursor: String? {
        switch query.sort {
        case .newest:
            return position.map { SearchCursor(behind: $0).text }
        case .relevance:
            return rank > 0 ? SearchCursor.rank(rank).text : nil
        }
    }

    /// A hit with its entry as it is now; nil when it is none any more.
    private func show(_ hit: SearchHit) throws -> SearchHitView? {
        let key = hit.document.key
        let conversation = ConversationID(high: key.conversation.high, low: key.conversation.low)
        guard let entry = try queries.search.entry(conversation, key.seq),
            case .message(let message) = entry.body,
            let (document, content) = SearchDocuments.document(entry)
        else { return nil }
        if let sight = former[conversation], !sight.sees(message) { return nil }
        // Only an edit can have changed it since it was put into the index.
        if copy != nil || message.editedAtMs != nil, try !isHit(document, content) { return nil }
        var shown = highlighter.snippet(of: content.written.text)
        for name in content.written.media.map(\.name) where shown.highlights.isEmpty {
            let named = highlighter.snippet(of: name)
            if !named.highlights.isEmpty { shown = named }
        }
        return SearchHitView(
            entry: entry, snippet: shown.text,
            highlights: shown.highlights.map { TextSpan(start: $0.lowerBound, length: $0.count) })
    }

    /// Asks the same of the message alone, and only one that holds the query's text for its words.
    private func isHit(_ document: SearchDocument, _ content: SearchDocuments.Content) throws
        -> Bool
    {
        let isCopy = copy.map { content.texts.contains(where: $0.isPart(of:)) } ?? false
        var tokenizer = Tokenizer()
        var builder = SegmentBuilder(memoryMax: .max)
        builder.put(document, content, &tokenizer)
        let alone = try SearchSnapshot.empty.preview(builder, tokens: .current)
        let request = SearchRequest(
            isCopy ? expression : meaning.expression, filter: filter, limit: 1)
        return try !alone.search(request).hits.isEmpty
    }
}
