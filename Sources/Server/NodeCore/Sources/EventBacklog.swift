import ChatModel
import RaftCore

/// The last entries that this node has applied to one shard.
struct EventBacklog {
    /// The last one, without its events.
    private(set) var newest: AppliedEntry
    private(set) var byteCount = 0
    /// All entries behind this one are here.
    private var base: LogIndex
    private var items: ArraySlice<(entry: AppliedEntry, bytes: Int, second: Int)> = []

    init(behind entry: AppliedEntry) { (newest, base) = (entry.with([]), entry.index) }

    mutating func append(_ entry: AppliedEntry, commandBytes: Int, second: Int) {
        var bytes = commandBytes + 256 * (entry.events.count + 1)
        // Messages share their audience, but a join or a departure makes a new one.
        for case .entry(let entry, let audience) in entry.events {
            if case .membership = entry.body { bytes += 16 * audience.members.count }
        }
        items.append((entry, bytes, second))
        (newest, byteCount) = (entry.with([]), byteCount + bytes)
    }

    /// Nil if some of them are gone.
    func entries(after index: LogIndex) -> [AppliedEntry]? {
        index < base
            ? nil : items.reversed().prefix { $0.entry.index > index }.reversed().map(\.entry)
    }

    mutating func trim(before second: Int, bytesMax: Int) {
        while let first = items.first, first.second < second || byteCount > bytesMax {
            // A slice keeps what it has dropped.
            items[items.startIndex].entry.events = []
            items.removeFirst()
            (base, byteCount) = (first.entry.index, byteCount - first.bytes)
        }
        if items.startIndex > items.count { items = Array(items)[...] }
    }
}
