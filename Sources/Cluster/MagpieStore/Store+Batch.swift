import LSMTree

extension Store {
    /// Changes that take effect together or not at all. A later change overrides an earlier one.
    ///
    /// If a change exceeds a limit or a condition fails, ``Store/write(_:)`` refuses the whole
    /// batch.
    public struct Batch: Sendable {
        /// It sorts after every key, since it is longer than any key may be.
        private static let top: [UInt8] = [UInt8](repeating: 0xFF, count: Store.keyBytesMax + 1)

        private var rows: WriteBatch = WriteBatch(capacity: 224)
        private var excess: StoreError?
        private(set) var conditions: [(key: [UInt8], value: [UInt8]?)] = []

        /// An empty batch.
        public init() {}

        init(_ fill: (inout Batch) -> Void) { fill(&self) }

        /// The batch's size in the log: its keys and values, and up to eight bytes for each change.
        public var byteCount: Int { rows.byteCount }
        var rangeDeletes: Int { rows.rangeDeletes }
        var hasChanges: Bool { !rows.isEmpty || excess != nil }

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
            deleteRange(from: lower, to: Optional([UInt8](upper)))
        }

        /// The same, but with nil as `upper` it removes all keys from `lower` on. That change takes
        /// 4 KB.
        public mutating func deleteRange(from lower: some Sequence<UInt8>, to upper: [UInt8]?) {
            let lower = Array(lower)
            guard admits(keyBytes: max(lower.count, upper?.count ?? 0)) else { return }
            rows.deleteRange(.store, from: lower, to: upper ?? Self.top)
        }

        /// Lets the batch take effect only if `key` has this value just before it.
        public mutating func require(_ key: some Sequence<UInt8>, value: some Sequence<UInt8>) {
            require(key, value: Optional([UInt8](value)))
        }

        /// The same, but with nil as `value` the key must be absent.
        public mutating func require(_ key: some Sequence<UInt8>, value: [UInt8]?) {
            conditions.append((Array(key), value))
        }

        @usableFromInline
        mutating func put(raw key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
            guard admits(keyBytes: key.count, valueBytes: value.count) else { return }
            rows.put(.store, key: key, value: value)
        }

        /// The command that carries the batch's changes through the log, without its conditions.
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
