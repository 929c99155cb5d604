import LSMTree

extension Store {
    /// Changes that take effect together or not at all. A later change overrides an earlier one.
    ///
    /// If a change exceeds a limit, ``Store/write(_:)`` refuses the whole batch.
    public struct Batch: Sendable {
        private var rows: WriteBatch = WriteBatch(capacity: 224)
        private var excess: StoreError?

        /// An empty batch.
        public init() {}

        /// The batch's size in the log: its keys and values, and up to eight bytes for each change.
        public var byteCount: Int { rows.byteCount }
        var rangeDeletes: Int { rows.rangeDeletes }

        /// Sets the value of a key.
        @inlinable
        public mutating func put(_ key: some Sequence<UInt8>, value: some Sequence<UInt8>) {
            key.withBytes { key in value.withBytes { put(raw: key, value: $0) } }
        }

        /// Removes a key, which need not exist.
        public mutating func delete(_ key: some Sequence<UInt8>) {
            key.withBytes { key in
                if admits(keyBytes: key.count) { rows.delete(.store, key: key) }
            }
        }

        /// Removes the keys from `lower` up to but excluding `upper`. The change has the same small
        /// size for any number of keys.
        public mutating func deleteRange(
            from lower: some Sequence<UInt8>, to upper: some Sequence<UInt8>
        ) {
            let (lower, upper) = (Array(lower), Array(upper))
            guard admits(keyBytes: max(lower.count, upper.count)) else { return }
            rows.deleteRange(.store, from: lower, to: upper)
        }

        @usableFromInline
        mutating func put(raw key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
            guard admits(keyBytes: key.count, valueBytes: value.count) else { return }
            rows.put(.store, key: key, value: value)
        }

        /// The command that carries the batch through the log.
        package func encoded() throws(StoreError) -> [UInt8] {
            if let error = excess ?? .excess(batchBytes: byteCount) { throw error }
            guard rangeDeletes <= Store.rangeDeletesMax else {
                throw StoreError(
                    .tooLarge,
                    "a batch may delete \(Store.rangeDeletesMax) ranges, not \(rangeDeletes)")
            }
            return StoreBatchFormat.encode(rows)
        }

        private mutating func admits(keyBytes: Int, valueBytes: Int = 0) -> Bool {
            guard let error = StoreError.excess(keyBytes: keyBytes, valueBytes: valueBytes) else {
                return true
            }
            excess = excess ?? error
            return false
        }
    }
}
