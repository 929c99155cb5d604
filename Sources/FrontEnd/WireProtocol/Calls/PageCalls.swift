package import ChatModel

/// Reading messages: pages of entries, of threads and of mentions, reactions, and search.
package enum PageCalls {
    /// Where a page lies, and the most entries that it may have.
    package typealias Window = (PageAnchor, Int)

    package static let listEntries = Endpoint<(ConversationID, Window, EntryFilter), PageView>(
        .get, "/v1/conversations/:conversation/entries", .user, id: "listEntries",
        takes: .all(InPath.conversation, window, filter), gives: page,
        note: "It takes at most one of before, after and around, each a seq. With "
            + "replies=false, it leaves out what only threads show. With changes=false, it "
            + "leaves out the edits, erasures, reactions and expiries, which its messages show.")

    package static let listUnreadThreads = Endpoint<ConversationID, PageView>(
        .get, "/v1/conversations/:conversation/threads", .user, id: "listUnreadThreads",
        takes: InPath.conversation, gives: page)

    /// The flag leaves out the threads that the caller does not follow.
    package static let listThreads = Endpoint<
        (ConversationID, (EntrySequence?, Int), Bool), PageView
    >(
        .get, "/v1/conversations/:conversation/thread-list", .user, id: "listThreads",
        takes: .all(
            InPath.conversation, .all(InQuery.number("before"), InQuery.limit),
            InQuery.flag("following")), gives: page,
        note: "It lists the threads by their newest reply. While moreBefore is true, pass "
            + "firstSeq as before. With following=true, it has only those that the caller follows.")

    package static let listReplies = Endpoint<(ConversationID, EntrySequence, Window), PageView>(
        .get, "/v1/conversations/:conversation/threads/:seq", .user, id: "listReplies",
        takes: .all(InPath.conversation, InPath.seq, window), gives: page,
        note: "The path names the thread's first message, or any reply.")

    package static let listMentions = Endpoint<(ConversationID, (PageAnchor, Bool), Int), PageView>(
        .get, "/v1/conversations/:conversation/mentions", .user, id: "listMentions",
        takes: .all(InPath.conversation, mentions, InQuery.limit), gives: page,
        note: "Without before and after, it begins with the oldest unread mention.")

    package static let listReactions = Endpoint<
        (ConversationID, EntrySequence, Listing), ListView<ReactorView>
    >(
        .get, "/v1/conversations/:conversation/entries/:seq/reactions", .user, id: "listReactions",
        takes: .all(InPath.conversation, InPath.seq, InQuery.paging),
        gives: .list(\WireReactors.reactors, of: reactor))

    static let reactor: WireForm<ReactorView, WireReactor> = WireForm { view, wire, _ in
        (wire.user, wire.emoji) = (view.user.description, view.emoji)
    } read: { wire in
        ReactorView(user: try FieldReader.identifier(wire.user, "user"), emoji: wire.emoji)
    }

    package static let searchMessages = Endpoint<SearchQuery, SearchView>(
        .get, "/v1/search", .user, id: "searchMessages",
        takes: searchFields.map { fields, _ in
            try fields.query()
        } back: {
            SearchFields($0)
        },
        gives: .ok(
            WireResults.self, write: { $1 = $2.writer.results($0) },
            read: { try WireViews.results($0) }), or: [.notFound])

    /// Path and query of a file or a thumbnail that the message at `seq` shows; nil if the page has
    /// no such blob.
    package static func link(
        to blob: BlobID, at seq: EntrySequence, inPage bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> String? {
        let page = try FieldReader.parse(WirePage.self, bytes, encoding, what: "answer")
        let media = page.entries.first { $0.seq == seq }?.message.media
        let links = media?.flatMap { [($0.blob, $0.url), ($0.thumbnail, $0.thumbnailURL)] }
        guard let url = links?.first(where: { $0.0 == blob.description })?.1 else { return nil }
        // The link goes into a request line as it is, so nothing that could end one may pass.
        guard url.hasPrefix("/"), url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw ServiceError.invalid("media.url", "is no path")
        }
        return url
    }

    static let page = ResponseCodec<PageView>.ok(
        WirePage.self, write: { $1 = $2.writer.page($0) }, read: { try WireViews.page($0) })

    private static let window: RequestCodec<Window> = .all(InQuery.anchor, InQuery.limit)

    private static var filter: RequestCodec<EntryFilter> {
        RequestCodec.fields(of: EntryFilter.all)
            .with(\.hasReplies, InQuery.flag("replies", default: true))
            .with(\.hasChanges, InQuery.flag("changes", default: true))
    }

    private static var mentions: RequestCodec<(PageAnchor, Bool)> {
        var mentions = RequestCodec.all(InQuery.anchor, InQuery.flag("unread"))
        mentions.input.parameters.removeAll { $0.name == "around" }
        return mentions
    }

    private static var searchFields: RequestCodec<SearchFields> {
        let (has, sorts) = (SearchHas.allCases.map(\.rawValue), SearchSort.allCases.map(\.rawValue))
        let most = Int(SearchFields.utcOffsetMinutesMax)
        let offset: RequestCodec<Int64> = InQuery.parameter(
            "utcOffsetMinutes", .integer(-most...most), problem: "is not a whole number"
        ) { $0.isEmpty ? 0 : Int64($0) }.map { given, _ in
            given ?? 0
        } back: {
            $0 == 0 ? nil : $0
        }
        let languages: RequestCodec<String> = InQuery.texts("languages", .text)
            .map { lists, _ in
                lists.joined(separator: ",")
            } back: {
                $0.isEmpty ? [] : [$0]
            }
        var limit = InQuery.number("limit")
        limit.input = .query("limit", .integer(1...SearchQuery.limitMax))
        return RequestCodec.fields(of: SearchFields()).with(\.text, InQuery.text("q", default: ""))
            .with(\.conversation, InQuery.text("conversation", .id, default: ""))
            .with(\.from, InQuery.text("from", .id, default: ""))
            .with(\.replyTo, InQuery.number("replyTo")).with(\.beforeMs, InQuery.number("beforeMs"))
            .with(\.afterMs, InQuery.number("afterMs"))
            .with(\.has, InQuery.texts("has", .list(.choice(has))))
            .with(\.sort, InQuery.text("sort", .choice(sorts), default: ""))
            .with(\.utcOffsetMinutes, offset).with(\.languages, languages)
            .with(\.cursor, InQuery.text("cursor", default: "")).with(\.limit, limit)
    }
}

extension SearchFields {
    fileprivate init(_ query: SearchQuery) {
        self.init()
        (text, cursor) = (Self.cut(query.text), query.cursor ?? "")
        conversation = query.conversation?.description ?? ""
        from = query.from?.description ?? ""
        (replyTo, beforeMs, afterMs) = (query.replyTo, query.beforeMs, query.afterMs)
        has = SearchHas.allCases.filter(query.has.contains).map(\.rawValue)
        sort = query.sort == .newest ? "" : query.sort.rawValue
        limit = query.limit.map { UInt64(clamping: $0) }
        utcOffsetMinutes = Int64(query.utcOffsetMinutes)
        languages = query.languages.joined(separator: ",")
    }
}

extension WireReactors: WireListPage {}
