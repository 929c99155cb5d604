import LSMTree

extension Store {
    /// Reads the rows of a range one at a time, in either direction. It is not a `Sequence`,
    /// because reading can fail.
    ///
    ///     let rows = try store.rows(prefix: "bird/".utf8)
    ///     while let row = try rows.next() { … }
    public final class Cursor {
        /// Where the cursor stands, in the order of the keys.
        private enum Place {
            case bottom
            case below([UInt8])
            case on([UInt8])
            case above([UInt8])
            case top
        }

        private let iterator: TreeIterator
        private let isReversed: Bool
        /// In a transaction, the changes that hide rows of the iterator.
        private let overlay: Overlay?
        /// The rows that those changes put, in ascending order.
        private let puts: [(key: [UInt8], value: [UInt8])]
        private var place: Place
        /// The direction in which `iterator` and `nextPut` continue from `place`, if any.
        private var isAscending: Bool?
        private var isIteratorSpent: Bool = false
        private var nextPut: Int = 0
        /// A failure is kept, so that it never looks like the end of the rows.
        private var failure: StoreError?

        init(
            _ rows: LSMTree.Snapshot, _ bounds: KeyBounds, under overlay: Overlay? = nil,
            isReversed: Bool
        ) throws(StoreError) {
            iterator = try StoreError.translating {
                try rows.makeIterator(.store, lower: bounds.lower, upper: bounds.upper)
            }
            self.isReversed = isReversed
            self.overlay = overlay
            puts = overlay?.sortedPuts ?? []
            place = isReversed ? .top : .bottom
        }

        /// The row after the one returned last, or nil at the end of the range.
        public func next() throws(StoreError) -> (key: [UInt8], value: [UInt8])? {
            try step(ascending: !isReversed)
        }

        /// The row before the one returned last, or nil at the start of the range. Once ``next()``
        /// has returned nil, this returns the last row.
        public func previous() throws(StoreError) -> (key: [UInt8], value: [UInt8])? {
            try step(ascending: isReversed)
        }

        /// Moves to just before `key`, in the cursor's own order: ``next()`` returns the row of
        /// that key or else the first after it, and ``previous()`` the last row before it.
        public func seek(to key: some Sequence<UInt8>) throws(StoreError) {
            let key = Array(key)
            if let error = StoreError.excess(keyBytes: key.count) { throw error }
            (place, isAscending) = (isReversed ? .above(key) : .below(key), nil)
        }

        private func step(ascending: Bool) throws(StoreError) -> (key: [UInt8], value: [UInt8])? {
            if let failure { throw failure }
            do throws(TreeError) {
                if isAscending != ascending {
                    try ascending ? turnUp() : turnDown()
                } else if isIteratorSpent {
                    try ascending ? iterator.next() : iterator.previous()
                }
                while iterator.isValid, overlay?.hides(Array(iterator.key)) == true {
                    try ascending ? iterator.next() : iterator.previous()
                }
            } catch {
                failure = StoreError(error)
                throw StoreError(error)
            }
            (isAscending, isIteratorSpent) = (ascending, iterator.isValid)
            var row: (key: [UInt8], value: [UInt8])? =
                iterator.isValid ? (Array(iterator.key), Array(iterator.value)) : nil
            if puts.indices.contains(nextPut),
                row.map({ puts[nextPut].key.precedes($0.key) == ascending }) ?? true
            {
                (row, isIteratorSpent) = (puts[nextPut], false)
                nextPut += ascending ? 1 : -1
            }
            place = row.map { .on($0.key) } ?? (ascending ? .top : .bottom)
            return row
        }

        /// The lowest key that lies above the cursor, or nil if none does.
        private var firstKeyAbove: [UInt8]? {
            switch place {
            case .bottom: []
            case .below(let key): key
            case .on(let key), .above(let key): key + [0]
            case .top: nil
            }
        }

        /// The lowest key that does not lie below the cursor, or nil if all do.
        private var firstKeyNotBelow: [UInt8]? {
            if case .on(let key) = place { key } else { firstKeyAbove }
        }

        private func turnUp() throws(TreeError) {
            guard let first = firstKeyAbove else {
                nextPut = puts.count
                try iterator.seekToLast()
                if iterator.isValid { try iterator.next() }
                return
            }
            nextPut = puts.count { $0.key.precedes(first) }
            try iterator.seek(first)
        }

        private func turnDown() throws(TreeError) {
            guard let end = firstKeyNotBelow else {
                nextPut = puts.count - 1
                return try iterator.seekToLast()
            }
            nextPut = puts.count { $0.key.precedes(end) } - 1
            try iterator.seekForPrevious(end)
            if iterator.isValid, iterator.key.elementsEqual(end) { try iterator.previous() }
        }
    }
}
