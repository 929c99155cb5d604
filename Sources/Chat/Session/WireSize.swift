package import ChatModel
package import FanOut

/// Estimates of encoded sizes, in bytes: what the session must know of a backlog between two
/// reports of the true one. JSON's escapes can make text longer, up to six times.
package enum WireSize {
    static let small = 128

    static func of(_ entry: Entry) -> Int { entry.estimatedBytes }

    static func of(_ view: ChangedView) -> Int {
        let own = view.own.map { of($0) } ?? 0
        let entries = (view.last.map { of($0) } ?? 0) + (view.lastMessage.map { of($0) } ?? 0)
        return 240 + view.marks.count * 96 + entries + own + (view.threads == nil ? 0 : small)
    }

    static func of(_ own: OwnSettings) -> Int {
        200 + (own.draft?.utf8.count ?? 0) + (own.section?.utf8.count ?? 0) + own.saved.count * 12
    }

    static func of(_ hit: SearchHitView) -> Int {
        of(hit.entry) + hit.snippet.utf8.count + hit.highlights.count * 32
    }

    static func of(request: ClientFrameBody) -> Int {
        switch request {
        case .message(let message): of(change: .message(message))
        case .mark(let marks): small + marks.count * 96
        case .search(let query): 2 * small + query.text.utf8.count + (query.cursor?.utf8.count ?? 0)
        case .watch(let conversations, let users), .unwatch(let conversations, let users):
            small + (conversations.count + users.count) * 40
        case .auth, .typing, .pull, .activity, .ping: small
        }
    }

    /// The estimate for a change.
    package static func of(change: ChangeRequest) -> Int {
        guard case .message(let message) = change else { return 2 * small }
        return 2 * small + (message.change.content?.estimatedBytes ?? 0)
    }

    /// The estimate for an event.
    package static func of(_ event: EventBody) -> Int {
        switch event {
        case .frame(.entry(let entry)): of(entry)
        case .frame(.user(let user)): 320 + user.displayName.utf8.count
        case .frame(.mine(_, let own)): of(own)
        case .frame(.signal(let signal)): 320 + signal.data.count * 4 / 3
        case .marks(_, let marks): marks.count * small
        default: small
        }
    }

    /// The estimate for what a node answers.
    package static func of(_ answer: SessionAnswer) -> Int {
        switch answer {
        case .changes(let changes): changes.changed.reduce(small) { $0 + of($1) }
        case .page(let page): page.estimatedBytes
        case .results(let results): results.estimatedBytes
        case .presence(let views): small + views.count * 48
        default: small
        }
    }
}

/// An answer that can hold many messages, and so counts in ``BacklogBudget/answers``.
package protocol LongAnswer {
    /// See ``WireSize``.
    var estimatedBytes: Int { get }
}

extension ListView: LongAnswer where Element: LongAnswer {
    package var estimatedBytes: Int { items.reduce(WireSize.small) { $0 + $1.estimatedBytes } }
}

extension InboxItem: LongAnswer {}

extension ConversationView: LongAnswer {
    package var estimatedBytes: Int { WireSize.of(state) + members.count * WireSize.small }
}

extension SearchView: LongAnswer {
    package var estimatedBytes: Int { hits.reduce(WireSize.small) { $0 + WireSize.of($1) } }

    /// How many hits, from the first, have estimates that stay within `bytes`; at least one.
    func hitsFitting(bytes: Int) -> Int {
        var total = WireSize.small
        let fitting = hits.prefix { hit in
            total += WireSize.of(hit)
            return total <= bytes
        }
        return max(1, fitting.count)
    }
}

extension PageView: LongAnswer {
    package var estimatedBytes: Int { entries.reduce(WireSize.small) { $0 + WireSize.of($1) } }

    /// The page, cut so that its estimate stays within `bytes`; at least one entry stays. What is
    /// cut lies at the far end of the direction asked for, so the client goes on from there.
    package func cut(toBytes bytes: Int, anchor: PageAnchor) -> PageView {
        let sizes = entries.map { WireSize.of($0) }
        var total = sizes.reduce(0, +)
        guard total > bytes, entries.count > 1 else { return self }
        var page = self
        var low = 0
        var high = entries.count
        while total > bytes, high - low > 1 {
            let cutsLow: Bool
            switch anchor {
            case .newest, .before: cutsLow = true
            case .after: cutsLow = false
            case .around(let seq):
                // The side that reaches further from the asked seq loses first.
                let below = seq > entries[low].seq ? seq - entries[low].seq : 0
                let above = entries[high - 1].seq > seq ? entries[high - 1].seq - seq : 0
                cutsLow = below >= above
            }
            if cutsLow {
                total -= sizes[low]
                low += 1
            } else {
                high -= 1
                total -= sizes[high]
            }
        }
        page.entries = Array(entries[low..<high])
        if low > 0 { page.hasMoreBefore = true }
        if high < entries.count { page.hasMoreAfter = true }
        page.covered = covered.map {
            let first = low > 0 ? entries[low].seq : $0.lowerBound
            return first...(high < entries.count ? entries[high - 1].seq : $0.upperBound)
        }
        page.unread = unread.filter { seq in page.entries.contains { $0.seq == seq } }
        page.hasMore = true
        return page
    }
}
