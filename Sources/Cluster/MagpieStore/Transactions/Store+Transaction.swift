extension Store {
    /// Reads and changes that take effect as if nothing else had used the store meanwhile. Reads
    /// see the transaction's own earlier changes. It is valid only inside ``transaction(_:)``.
    public final class Transaction: Readable {
        private let committer: Committer
        private var changes: Overlay = Overlay()
        let reads: ReadSet
        var batch: Batch = Batch()
        /// The last command under way whose changes were read.
        private(set) var seenTicket: UInt64 = 0
        var hasEnded: Bool = false

        init(_ committer: Committer, _ reads: ReadSet) {
            self.committer = committer
            self.reads = reads
        }

        /// The value of a key, or nil if it has none.
        public func get(_ key: some Sequence<UInt8>) throws(StoreError) -> [UInt8]? {
            requireRunning()
            let key = Array(key)
            if let error = StoreError.excess(keyBytes: key.count) { throw error }
            if let own = changes[key] { return own }
            let state = committer.queue.state(for: reads, of: committer.tree) { $0.add(key) }
            let (value, ticket) = try state.value(of: key)
            seenTicket = max(seenTicket, ticket)
            return value
        }

        /// The rows from `lower` up to but excluding `upper`, or up to the last row if that is nil.
        /// The whole range counts as read. The cursor does not see later changes.
        public func rows(from lower: [UInt8], to upper: [UInt8]?, reversed: Bool) throws(StoreError)
            -> Cursor
        {
            requireRunning()
            let bounds = KeyBounds(lower: lower, upper: upper)
            try bounds.checkLimits()
            let state = committer.queue.state(for: reads, of: committer.tree) { $0.add(bounds) }
            var (overlay, ticket) = state.overlay(within: bounds)
            seenTicket = max(seenTicket, ticket)
            overlay.add(changes, within: bounds)
            return try Cursor(
                state.rows, bounds, under: overlay.isEmpty ? nil : overlay, isReversed: reversed)
        }

        /// Sets the value of a key.
        public func put(_ key: some Sequence<UInt8>, value: some Sequence<UInt8>) {
            requireRunning()
            let (key, value) = (Array(key), Array(value))
            batch.put(key, value: value)
            changes.set(key, to: value)
        }

        /// Removes a key, which need not exist.
        public func delete(_ key: some Sequence<UInt8>) {
            requireRunning()
            let key = Array(key)
            batch.delete(key)
            changes.set(key, to: nil)
        }

        /// Removes the keys from `lower` up to but excluding `upper`.
        public func deleteRange(from lower: some Sequence<UInt8>, to upper: some Sequence<UInt8>) {
            deleteRange(from: lower, to: Optional([UInt8](upper)))
        }

        /// The same, but with nil as `upper` it removes all keys from `lower` on.
        public func deleteRange(from lower: some Sequence<UInt8>, to upper: [UInt8]?) {
            requireRunning()
            let lower = Array(lower)
            batch.deleteRange(from: lower, to: upper)
            changes.delete(KeyBounds(lower: lower, upper: upper))
        }

        /// Makes a batch the transaction's only change, if its conditions hold.
        func take(_ conditional: Batch) throws(StoreError) {
            for (key, value) in conditional.conditions {
                let found = try get(key)
                if found != value { throw StoreError(failed: key, wanted: value, found: found) }
            }
            batch = conditional
        }

        private func requireRunning() {
            precondition(!hasEnded, "a transaction is used only inside its closure")
        }
    }
}
