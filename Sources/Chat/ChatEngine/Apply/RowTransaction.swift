import Bytes
import LSMTree

/// Rows written by the commands of one batch, over the rows that stood before it.
///
/// Reads see the batch's own writes, so a batch of many commands is one atomic `WriteBatch`. Each
/// key is in that batch once, with its last value, in the order in which keys were first written:
/// the same commands over the same rows give the same bytes.
final class RowTransaction: RowView {
    private struct Address: Hashable {
        let keyspace: Keyspace
        let key: [UInt8]

        /// One word is far quicker to hash than an array.
        func hash(into hasher: inout Hasher) {
            hasher.combine(Checksum.xxh3(key, seed: UInt64(keyspace.rawValue)))
        }
    }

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
    /// Each with the place of its value in `values`; nil deletes.
    private var writes: [(address: Address, value: Range<Int>?)] = []
    /// One buffer saves an allocation for each row.
    private var values: ByteWriter
    private var indexes: [Address: Int] = [:]
    /// Which writes lie in a partition: scans never leave one. Most batches have no scan, so it is
    /// brought up to date by the scans.
    private var partitions: [Partition: [Int]] = [:]
    private var partitionedCount = 0
    /// Conversations in use. They outlast the batch.
    var conversations: ConversationCache<HotConversation>
    /// During a split: the shard whose tables take the rows that are written to the parent's.
    var tableHeir: UInt16?
    /// Counts every put and delete.
    private(set) var revision = 0

    /// - Parameter expecting: about how many rows will be written.
    init(
        over base: any RowView,
        conversations: ConversationCache<HotConversation> = ConversationCache(budget: 2) { _ in 1 },
        expecting count: Int = 0
    ) {
        self.base = base
        self.conversations = conversations
        values = ByteWriter(capacity: 128 * count)
        writes.reserveCapacity(count)
        indexes.reserveCapacity(count)
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        if let index = indexes[Address(keyspace: keyspace, key: key)] {
            return value(at: index)
        }
        return try base.get(keyspace, key)
    }

    private func value(at index: Int) -> [UInt8]? {
        writes[index].value.map { [UInt8](values.bytes[$0]) }
    }

    /// The value is what `write` appends.
    func put(_ keyspace: Keyspace, _ key: [UInt8], write: (inout ByteWriter) -> Void) {
        let start = values.count
        write(&values)
        set(Address(keyspace: keyspace, key: key), start..<values.count)
    }

    func put(_ keyspace: Keyspace, _ key: [UInt8], _ value: [UInt8]) {
        put(keyspace, key) { $0.write(raw: value) }
    }

    func put(_ keyspace: Keyspace, _ key: [UInt8], _ row: some StoredRow) {
        put(keyspace, key) { row.encode(to: &$0) }
    }

    func delete(_ keyspace: Keyspace, _ key: [UInt8]) {
        set(Address(keyspace: keyspace, key: key), nil)
    }

    private func set(_ address: Address, _ value: Range<Int>?) {
        guard let tableHeir, address.keyspace == .meta, ShardTable.followsSlot(address.key) else {
            return store(address, value)
        }
        store(address, nil)
        store(Address(keyspace: .meta, key: ShardTable.key(address.key, movedTo: tableHeir)), value)
    }

    private func store(_ address: Address, _ value: Range<Int>?) {
        revision += 1
        // A subscript that changes in place hashes the address once.
        let index = { (index: inout Int) in index }(&indexes[address, default: writes.count])
        if index == writes.count {
            writes.append((address, value))
        } else {
            writes[index].value = value
        }
    }

    /// Everything written, as one batch.
    func batch() -> WriteBatch {
        var batch = WriteBatch(capacity: values.count + 48 * writes.count)
        values.bytes.withUnsafeBytes { values in
            for (address, value) in writes {
                address.key.withUnsafeBytes { key in
                    guard let value else { return batch.delete(address.keyspace, key: key) }
                    batch.put(address.keyspace, key: key, value: .init(rebasing: values[value]))
                }
            }
        }
        return batch
    }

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
            let index = own[next]
            next += 1
            guard let value = value(at: index) else { return }
            let goesOn = try writes[index].address.key.withUnsafeBytes { key in
                try value.withUnsafeBytes { try body(key, $0) }
            }
            isStopped = !goesOn
        }
        try base.scan(keyspace, from: lower, to: upper, isReversed: isReversed) { key, value in
            while next < own.count, !isStopped {
                let order = writes[own[next]].address.key.withUnsafeBytes {
                    OrderedKey.compare($0, key)
                }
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
    ) -> [Int] {
        for index in partitionedCount..<writes.count {
            let address = writes[index].address
            partitions[Partition(address.keyspace, of: address.key), default: []].append(index)
        }
        partitionedCount = writes.count
        let candidates = partitions[Partition(keyspace, of: lower)] ?? []
        func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            left.withUnsafeBytes { left in right.withUnsafeBytes { OrderedKey.less(left, $0) } }
        }
        let inside = candidates.filter { index in
            let key = writes[index].address.key
            return !precedes(key, lower) && precedes(key, upper)
        }
        return inside.sorted { left, right in
            let (left, right) = (writes[left].address.key, writes[right].address.key)
            return isReversed ? precedes(right, left) : precedes(left, right)
        }
    }
}
