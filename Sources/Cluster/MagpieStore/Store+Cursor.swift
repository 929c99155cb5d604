import LSMTree

extension Store {
    /// Reads rows one at a time. It is not a `Sequence`, because reading can fail.
    ///
    ///     let rows = try store.snapshot().rows()
    ///     while let row = try rows.next() { … }
    public final class Cursor {
        private let iterator: TreeIterator
        private let isReversed: Bool
        private var hasBegun: Bool = false
        /// A failure is kept, so that it never looks like the end of the rows.
        private var failure: StoreError?

        init(_ iterator: TreeIterator, isReversed: Bool) {
            self.iterator = iterator
            self.isReversed = isReversed
        }

        /// The next row, or nil after the last.
        public func next() throws(StoreError) -> (key: [UInt8], value: [UInt8])? {
            do {
                if !hasBegun {
                    hasBegun = true
                    try isReversed ? iterator.seekToLast() : iterator.seekToFirst()
                } else if iterator.isValid {
                    try isReversed ? iterator.previous() : iterator.next()
                }
            } catch {
                failure = StoreError(error)
            }
            if let failure { throw failure }
            return iterator.isValid ? (Array(iterator.key), Array(iterator.value)) : nil
        }
    }
}
