import Platform

extension Store {
    /// The calls that wait for the disk, for tasks: `try await store.async.write(batch)`.
    public var async: Async { Async(store: self) }

    /// The calls of a ``Store`` that wait for the disk, in a form that suspends the task and blocks
    /// no thread of Swift's pool. They are not overloads, because Swift would prefer those in every
    /// `async` function, and programs that make the blocking calls there would not compile.
    ///
    /// A write throws `CancellationError` only if it has changed nothing. Once it is on its way to
    /// the log, it ignores cancellation. All other errors of the store are ``StoreError``s.
    public struct Async: Sendable {
        let store: Store

        /// Applies all changes of a batch at once, and returns when they are synced to disk.
        public nonisolated(nonsending) func write(_ batch: Batch) async throws {
            // A store closes when its last reference goes.
            defer { withExtendedLifetime(store) {} }
            try await store.requireCommitter().write(async: batch)
        }

        /// Sets the value of a key, as a batch of its own.
        public nonisolated(nonsending) func put(
            _ key: some Sequence<UInt8>, value: some Sequence<UInt8>
        ) async throws {
            try await write(Batch { $0.put(key, value: value) })
        }

        /// Removes a key, which need not exist, as a batch of its own.
        public nonisolated(nonsending) func delete(_ key: some Sequence<UInt8>) async throws {
            try await write(Batch { $0.delete(key) })
        }

        /// Removes the keys from `lower` up to but excluding `upper`, as a batch of its own.
        public nonisolated(nonsending) func deleteRange(
            from lower: some Sequence<UInt8>, to upper: some Sequence<UInt8>
        ) async throws {
            try await write(Batch { $0.deleteRange(from: lower, to: upper) })
        }

        /// The same, but with nil as `upper` it removes all keys from `lower` on.
        public nonisolated(nonsending) func deleteRange(
            from lower: some Sequence<UInt8>, to upper: [UInt8]?
        ) async throws {
            try await write(Batch { $0.deleteRange(from: lower, to: upper) })
        }

        /// See ``Store/transaction(_:)``. The closures of all tasks run one after another, on a
        /// thread of the store.
        public nonisolated(nonsending) func transaction<Value: Sendable>(
            _ body: @escaping @Sendable (Transaction) throws -> Value
        ) async throws -> Value {
            defer { withExtendedLifetime(store) {} }
            return try await store.requireCommitter().transact(async: body)
        }

        /// See ``Store/flush()``.
        public func flush() async throws { try await Blocking.run { try store.flush() } }

        /// See ``Store/compact(from:to:)``.
        public nonisolated(nonsending) func compact(
            from lower: some Sequence<UInt8> = [UInt8](), to upper: some Sequence<UInt8>
        ) async throws {
            try await compact(from: lower, to: Optional([UInt8](upper)))
        }

        /// The same, but with nil as `upper` the range is open at the top.
        public nonisolated(nonsending) func compact(
            from lower: some Sequence<UInt8> = [UInt8](), to upper: [UInt8]? = nil
        ) async throws {
            try await Blocking.run { [lower = Array(lower)] in
                try store.compact(from: lower, to: upper)
            }
        }

        /// See ``Store/verify()``.
        public func verify() async throws { try await Blocking.run { try store.verify() } }

        /// See ``Store/checkpoint(to:)``.
        public func checkpoint(to target: String) async throws {
            try await Blocking.run { try store.checkpoint(to: target) }
        }

        /// See ``Store/close()``.
        public func close() async { try? await Blocking.run { store.close() } }
    }
}
