import Bytes
import LSMTree

extension Store {
    /// A store at one moment, whatever is written later. Taking one copies nothing.
    ///
    /// A snapshot holds on to the memory and the files that it reads, so drop it when you are done.
    public struct Snapshot: Sendable {
        private let tree: LSMTree.Snapshot

        init(_ tree: LSMTree.Snapshot) { self.tree = tree }

        /// The value of a key, or nil if it has none.
        public func get(_ key: some Sequence<UInt8>) throws(StoreError) -> [UInt8]? {
            let key = Array(key)
            if let error = StoreError.excess(keyBytes: key.count) { throw error }
            return try StoreError.translating { try tree.get(.store, key: key) }
        }

        /// The rows from `lower` up to but excluding `upper`. Without a bound, that end is open.
        public func rows(
            from lower: some Sequence<UInt8> = [UInt8](),
            to upper: (some Sequence<UInt8>)? = [UInt8]?.none, reversed: Bool = false
        ) throws(StoreError) -> Cursor {
            let (lower, upper) = (Array(lower), upper.map { Array($0) })
            if let error = StoreError.excess(keyBytes: max(lower.count, upper?.count ?? 0)) {
                throw error
            }
            return try StoreError.translating {
                Cursor(
                    try tree.makeIterator(.store, lower: lower, upper: upper), isReversed: reversed)
            }
        }

        /// The rows whose keys begin with `prefix`.
        public func rows(prefix: some Sequence<UInt8>, reversed: Bool = false) throws(StoreError)
            -> Cursor
        {
            let prefix = Array(prefix)
            return try rows(
                from: prefix, to: OrderedKey.successor(ofPrefix: prefix), reversed: reversed)
        }
    }
}
