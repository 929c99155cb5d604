import Bytes
import SimulatedPlatform
import Testing

@testable import SearchIndex

/// What a store should hold.
struct StoreModel: Equatable {
    var messages: [DocumentKey: Message] = [:]
    var cursor: [UInt8] = []

    var sorted: [Message] { messages.values.sorted { $0.key < $1.key } }
}

/// Random commits, with edits and removals, on a store and on its model.
struct StoreScript {
    var maker: MessageMaker
    var model = StoreModel()
    private var commits: UInt64 = 0
    /// A message's time stays, whatever becomes of it.
    private var times: [DocumentKey: UInt64] = [:]

    init(seed: UInt64) { maker = MessageMaker(seed: seed) }

    /// The next commit's content; the model has it already.
    mutating func commit(_ size: Int) -> (builder: SegmentBuilder, cursor: [UInt8]) {
        var builder = SegmentBuilder(memoryMax: 1 << 20)
        for _ in 0..<size {
            let known = maker.below(3) == 0 ? model.sorted : []
            if !known.isEmpty, maker.below(2) == 0 {
                let key = known[maker.below(known.count)].key
                builder.remove(key)
                model.messages[key] = nil
            } else {
                let key = known.isEmpty ? maker.key() : known[maker.below(known.count)].key
                var message = maker.message(key)
                message.document.time = times[key] ?? message.document.time
                times[key] = message.document.time
                builder.put(message)
                model.messages[key] = message
            }
        }
        commits += 1
        model.cursor = [UInt8](Hex.encode([UInt8(truncatingIfNeeded: commits)]).utf8)
        return (builder, model.cursor)
    }

    mutating func commit(_ size: Int, to store: inout SearchStore) throws(SearchError) {
        let (builder, cursor) = commit(size)
        try store.commit(builder, cursor: cursor)
    }
}

extension SearchSnapshot {
    /// All segments, opened.
    func parts() throws -> [Part] { try entries.map { try $0.open() } }

    /// All living messages, by key.
    func messages() throws -> [Message] {
        var all: [Message] = []
        for part in try parts() {
            let messages = try part.reader.messages()
            for (index, message) in messages.enumerated() where !part.dead.contains(UInt32(index)) {
                all.append(message)
            }
        }
        return all.sorted { $0.key < $1.key }
    }
}

extension SearchStore {
    mutating func requireFullMerge() throws -> MergePlan {
        let plan = planFullMerge()
        return try #require(plan)
    }
}

extension SimulatedFileSystem {
    func openIndex() throws(SearchError) -> SearchStore {
        try SearchStore.open(files: self, directory: "/index", tokens: Segments.tokens)
    }

    /// What the index holds when it is opened now.
    func indexState() throws -> StoreModel {
        let store = try openIndex()
        let messages = try store.snapshot.messages()
        return StoreModel(
            messages: Dictionary(uniqueKeysWithValues: messages.map { ($0.key, $0) }),
            cursor: store.cursor)
    }
}
