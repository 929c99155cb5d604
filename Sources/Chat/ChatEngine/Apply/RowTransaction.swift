import Bytes
import ChatModel
import LSMTree

/// Rows written by the commands of one batch, over the rows that stood before it.
///
/// Reads see the batch's own writes, so a batch of many commands is one atomic `WriteBatch`. Each
/// key is in that batch once, with its last value, in the order in which keys were first written:
/// the same commands over the same rows give the same bytes.
final class RowTransaction: RowView {
    /// The first bytes of a key, without an allocation for each: 18 of the 24, the keyspace behind.
    private struct Partition: Hashable {
        private var words: (UInt64, UInt64, UInt64)

        init(_ keyspace: Keyspace, of key: [UInt8]) {
            words = (0, 0, UInt64(keyspace.rawValue) << 32)
            withUnsafeMutableBytes(of: &words) { words in
                key.withUnsafeBytes {
                    words.copyMemory(from: .init(rebasing: $0.prefix(KeySchema.partitionBytes)))
                }
            }
        }

        static func == (left: Self, right: Self) -> Bool { left.words == right.words }

        func hash(into hasher: inout Hasher) {
            hasher.combine(words.0)
            hasher.combine(words.1)
            hasher.combine(words.2)
        }
    }

    private let base: any RowView
    /// It outlasts the batch, for its memory.
    var buffer: WriteBuffer
    /// Which writes lie in a partition: scans never leave one. Most batches have no scan, so it is
    /// brought up to date by the scans.
    private var partitions: [Partition: [(key: [UInt8], index: Int)]] = [:]
    private var partitionedCount = 0
    /// Conversations in use. They outlast the batch.
    var conversations: ConversationCache<HotConversation>
    /// The one that was asked for last: a command asks for its conversation many times.
    var lastConversation: HotConversation?
    /// During a split: the shard whose tables take the rows that are written to the parent's.
    var tableHeir: UInt16?
    /// Counts every put and delete.
    private(set) var revision = 0

    /// - Parameter expecting: about how many rows will be written.
    init(
        over base: any RowView,
        conversations: ConversationCache<HotConversation> = ConversationCache(budget: 2) { _ in 1 },
        buffer: consuming WriteBuffer = WriteBuffer(), expecting count: Int = 0
    ) {
        self.base = base
        self.conversations = conversations
        buffer.reset(expecting: count)
        self.buffer = buffer
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        if let index = buffer.find(keyspace, key.span) { return buffer.value(at: index) }
        return try base.get(keyspace, key)
    }

    /// The value is what `write` appends.
    func put(_ keyspace: Keyspace, _ key: [UInt8], write: (inout ByteWriter) -> Void) {
        let key = target(keyspace, key)
        buffer.put(keyspace, key.span, write: write)
    }

    /// The same for an entry, a head or marks, which never go to another key.
    @inline(__always)
    func put(_ keyspace: Keyspace, _ key: PartitionKey, write: (inout ByteWriter) -> Void) {
        revision += 1
        key.withBytes { buffer.put(keyspace, $0, write: write) }
    }

    func put(_ keyspace: Keyspace, _ key: [UInt8], _ value: [UInt8]) {
        put(keyspace, key) { $0.write(raw: value) }
    }

    func put(_ keyspace: Keyspace, _ key: [UInt8], _ row: some StoredRow) {
        put(keyspace, key) { row.encode(to: &$0) }
    }

    func delete(_ keyspace: Keyspace, _ key: [UInt8]) {
        let key = target(keyspace, key)
        buffer.delete(keyspace, key.span)
    }

    /// Begins a write, and returns the key to which it goes. A row that moves to ``tableHeir`` is
    /// deleted in its old place.
    private func target(_ keyspace: Keyspace, _ key: [UInt8]) -> [UInt8] {
        revision += 1
        if keyspace == .conversations, let pair = KeySchema.pair(ofRelation: key) {
            cached(pair)?.forgetRelation()
        }
        guard let tableHeir, keyspace == .meta, ShardTable.followsSlot(key) else { return key }
        buffer.delete(keyspace, key.span)
        return ShardTable.key(key, movedTo: tableHeir)
    }

    /// Everything written, as one batch.
    func batch() -> WriteBatch { buffer.batch() }

    /// - Precondition: `lower` names the partition in which the whole range lies.
    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        precondition(lower.count >= KeySchema.partitionBytes, "a scan must stay in a partition")
        let own = writesInside(keyspace, lower, upper, isReversed)
        guard !own.isEmpty else {
            return try base.scan(
                keyspace, from: lower, to: upper, isReversed: isReversed, body)
        }
        var next = 0
        var isStopped = false
        func visitOwn() throws {
            let (key, index) = own[next]
            next += 1
            guard let value = buffer.value(at: index) else { return }
            let goesOn = try key.withUnsafeBytes { key in
                try value.withUnsafeBytes { try body(key, $0) }
            }
            isStopped = !goesOn
        }
        try base.scan(keyspace, from: lower, to: upper, isReversed: isReversed) { key, value in
            while next < own.count, !isStopped {
                let order = own[next].key.withUnsafeBytes { OrderedKey.compare($0, key) }
                if order == 0 {
                    try visitOwn()
                    return !isStopped
                }
                guard isReversed ? order > 0 : order < 0 else { break }
                try visitOwn()
            }
            if isStopped { return false }
            isStopped = try !body(key, value)
            return !isStopped
        }
        while next < own.count, !isStopped { try visitOwn() }
    }

    /// The writes in a range, in the scan's order.
    private func writesInside(
        _ keyspace: Keyspace, _ lower: [UInt8], _ upper: [UInt8], _ isReversed: Bool
    ) -> [(key: [UInt8], index: Int)] {
        for index in partitionedCount..<buffer.writes.count {
            let key = buffer.key(at: index)
            partitions[Partition(buffer.writes[index].keyspace, of: key), default: []]
                .append((key, index))
        }
        partitionedCount = buffer.writes.count
        func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            left.withUnsafeBytes { left in right.withUnsafeBytes { OrderedKey.less(left, $0) } }
        }
        return (partitions[Partition(keyspace, of: lower)] ?? [])
            .filter { !precedes($0.key, lower) && precedes($0.key, upper) }
            .sorted { isReversed ? precedes($1.key, $0.key) : precedes($0.key, $1.key) }
    }
}
