package import ChatModel
import Synchronization

/// The group cache: the newest entries of conversations in use, so that the page that everybody
/// opens is not looked up again and again.
///
/// A tail is good for one value of its conversation's change counter, which stands in the head row
/// that every page reads anyway: a tail of another state of the rows is never shown, whatever
/// order things happen in. What is applied is written through
/// (``advance(_:from:to:appending:)``), so a busy conversation stays cached.
///
/// Readers that miss the same page at the same time share one look-up (request coalescing): the
/// first reads, the others wait for it.
///
/// Bounded by bytes, since a message may have 16 KiB.
package final class TailCache: Sendable {
    private struct Tail {
        var change: UInt64
        /// Consecutive, up to the head.
        private(set) var entries: [Entry] = []
        private(set) var bytes = 0

        /// Appends entries and keeps the newest.
        mutating func append(_ newer: [Entry]) {
            entries += newer
            for entry in newer { bytes += entry.estimatedBytes }
            let surplus = max(0, entries.count - tailMax)
            for entry in entries.prefix(surplus) { bytes -= entry.estimatedBytes }
            entries.removeFirst(surplus)
        }

        /// The entries of a span that ends at the head, if all are here.
        func entries(_ span: ClosedRange<EntrySequence>) -> [Entry]? {
            guard entries.last?.seq == span.upperBound, span.count <= entries.count else {
                return nil
            }
            return entries.suffix(span.count)
        }
    }

    private struct LoadKey: Hashable {
        let conversation: ConversationID
        let change: UInt64
        let first: EntrySequence
        let last: EntrySequence
    }

    /// A look-up under way: its mutex is held until it is done.
    private final class Load: Sendable {
        let result = Mutex<[Entry]?>(nil)
    }

    private struct State {
        var tails: ConversationCache<Tail>
        var loads: [LoadKey: Load] = [:]
    }

    /// Entries of one conversation that are kept: more than a page has by default.
    package static let tailMax = 64
    private let state: Mutex<State>
    private let hitCount = Atomic<UInt64>(0)
    private let missCount = Atomic<UInt64>(0)
    private let sharedCount = Atomic<UInt64>(0)

    /// A cache of about `bytesMax` bytes.
    package init(bytesMax: Int = 32 << 20) {
        state = Mutex(State(tails: ConversationCache(budget: bytesMax) { $0.bytes }))
    }

    /// Pages from memory, look-ups in the rows, and readers that shared one of those.
    package var counts: (hits: UInt64, misses: UInt64, shared: UInt64) {
        (
            hitCount.load(ordering: .relaxed), missCount.load(ordering: .relaxed),
            sharedCount.load(ordering: .relaxed)
        )
    }

    private enum Found {
        case entries([Entry])
        case load(Load)
    }

    /// The entries of a span that ends at the head, from memory or by `load`.
    ///
    /// - Parameter change: the change counter of the head that the asker sees.
    package func newest(
        of conversation: ConversationID, change: UInt64, span: ClosedRange<EntrySequence>,
        load: () throws -> [Entry]
    ) throws -> [Entry] {
        let key = LoadKey(
            conversation: conversation, change: change, first: span.lowerBound,
            last: span.upperBound)
        let found = state.withLock { state -> Found in
            if let tail = state.tails.get(conversation), tail.change == change,
                let entries = tail.entries(span)
            {
                return .entries(entries)
            }
            let load = state.loads[key] ?? Load()
            state.loads[key] = load
            return .load(load)
        }
        switch found {
        case .entries(let entries):
            hitCount.add(1, ordering: .relaxed)
            return entries
        case .load(let under):
            return try under.result.withLock { result in
                if let entries = result {
                    sharedCount.add(1, ordering: .relaxed)
                    return entries
                }
                // The first to come, whoever made it; or one who waited for a look-up that failed.
                missCount.add(1, ordering: .relaxed)
                do {
                    let entries = try load()
                    result = entries
                    end(key, under, entries)
                    return entries
                } catch {
                    end(key, under, [])
                    throw error
                }
            }
        }
    }

    /// A look-up is over; what it found is kept in the same moment, so that nobody looks again.
    private func end(_ key: LoadKey, _ load: Load, _ entries: [Entry]) {
        state.withLock { state in
            if state.loads[key] === load { state.loads[key] = nil }
            guard (1...Self.tailMax).contains(entries.count) else { return }
            // A tail of later rows stays.
            if let known = state.tails.peek(key.conversation), known.change > key.change { return }
            var tail = Tail(change: key.change)
            tail.append(entries)
            state.tails.set(key.conversation, tail)
        }
    }

    /// True when a tail of the conversation is kept: then it is of use to advance it.
    package func holds(_ conversation: ConversationID) -> Bool {
        state.withLock { $0.tails.peek(conversation) != nil }
    }

    /// Takes what a batch did to a conversation whose change counter it moved from `before` to
    /// `after`: the entries that it appended, or nil when it changed older ones too.
    package func advance(
        _ conversation: ConversationID, from before: UInt64, to after: UInt64,
        appending entries: [Entry]?
    ) {
        state.withLock { state in
            // A tail of any other state lacks what happened in between.
            guard var tail = state.tails.remove(conversation), tail.change == before, let entries
            else { return }
            tail.change = after
            tail.append(entries)
            state.tails.set(conversation, tail)
        }
    }
}
