import LSMTree

extension Store {
    /// A store at one moment, whatever is written later. Taking one copies nothing.
    ///
    /// A snapshot holds on to the memory and the files that it reads, so drop it when you are done.
    public struct Snapshot: Readable, Sendable {
        private let tree: LSMTree.Snapshot

        init(_ tree: LSMTree.Snapshot) { self.tree = tree }

        /// The value of a key, or nil if it has none.
        public func get(_ key: some Sequence<UInt8>) throws(StoreError) -> [UInt8]? {
            let key = Array(key)
            if let error = StoreError.excess(keyBytes: key.count) { throw error }
            return try StoreError.translating { try tree.get(.store, key: key) }
        }

        /// The rows from `lower` up to but excluding `upper`, or up to the last row if that is nil.
        public func rows(from lower: [UInt8], to upper: [UInt8]?, reversed: Bool) throws(StoreError)
            -> Cursor
        {
            let bounds = KeyBounds(lower: lower, upper: upper)
            try bounds.checkLimits()
            return try Cursor(tree, bounds, isReversed: reversed)
        }
    }
}
