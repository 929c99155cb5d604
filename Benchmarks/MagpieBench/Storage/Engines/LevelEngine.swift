#if canImport(CLevelDB)
    import Bytes
    import CLevelDB

    /// LevelDB through its C interface, checksums verified on every read.
    // The handles are made by init; LevelDB allows every call used here from any thread.
    final class LevelEngine: CEngine, @unchecked Sendable {
        static let library = "leveldb"
        static let version = "LevelDB \(leveldb_major_version()).\(leveldb_minor_version())"
        private static let levels: Int = 7

        let directory: String
        let database: OpaquePointer
        let asyncWrites: OpaquePointer
        let syncWrites: OpaquePointer
        private let reads: OpaquePointer
        private let options: OpaquePointer
        private let cache: OpaquePointer
        private let filter: OpaquePointer
        /// Of the one thread that puts.
        private let batch: OpaquePointer

        init(_ setup: EngineSetup) throws {
            directory = setup.directory
            options = try Self.orThrow(leveldb_options_create())
            cache = try Self.orThrow(leveldb_cache_create_lru(setup.budget.blockCacheBytes))
            filter = try Self.orThrow(leveldb_filterpolicy_create_bloom(10))
            leveldb_options_set_create_if_missing(options, 1)
            // One is written while the other is flushed: the budget.
            leveldb_options_set_write_buffer_size(
                options, setup.tableBytes ?? setup.budget.writeBufferBytes / 2)
            if let bytes = setup.tableBytes { leveldb_options_set_max_file_size(options, bytes) }
            leveldb_options_set_cache(options, cache)
            leveldb_options_set_filter_policy(options, filter)
            leveldb_options_set_compression(options, Int32(leveldb_snappy_compression))
            asyncWrites = try Self.orThrow(leveldb_writeoptions_create())
            syncWrites = try Self.orThrow(leveldb_writeoptions_create())
            leveldb_writeoptions_set_sync(syncWrites, 1)
            reads = try Self.orThrow(leveldb_readoptions_create())
            leveldb_readoptions_set_verify_checksums(reads, 1)
            batch = try Self.orThrow(leveldb_writebatch_create())
            database = try Self.orThrow(
                Self.checked { [options] in leveldb_open(options, setup.directory, $0) })
        }

        static func free(_ pointer: UnsafeMutableRawPointer) { leveldb_free(pointer) }

        func put(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws {
            leveldb_writebatch_clear(batch)
            leveldb_writebatch_put(batch, key.chars, key.count, value.chars, value.count)
            try Self.checked { leveldb_write(database, asyncWrites, batch, $0) }
        }

        func commit(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws {
            try Self.checked {
                leveldb_put(
                    database, syncWrites, key.chars, key.count, value.chars, value.count, $0)
            }
        }

        func delete(_ key: UnsafeRawBufferPointer) throws {
            try Self.checked { leveldb_delete(database, asyncWrites, key.chars, key.count, $0) }
        }

        /// There is no range delete: every row is looked up and removed.
        func deleteRange(from lower: [UInt8], to upper: [UInt8]) throws {
            leveldb_writebatch_clear(batch)
            let cursor = try rows()
            lower.withUnsafeBytes { cursor.seek($0) }
            while cursor.isValid, cursor.key.lexicographicallyPrecedes(upper) {
                leveldb_writebatch_delete(batch, cursor.key.chars, cursor.key.count)
                cursor.next()
            }
            try Self.checked { leveldb_write(database, syncWrites, batch, $0) }
        }

        func get(_ key: UnsafeRawBufferPointer) throws -> Int? {
            var count = 0
            let value = try Self.checked {
                leveldb_get(database, reads, key.chars, key.count, &count, $0)
            }
            guard let value else { return nil }
            leveldb_free(value)
            return count
        }

        func rows() throws -> LevelRows {
            LevelRows(try Self.orThrow(leveldb_create_iterator(database, reads)))
        }

        func makeWriter() throws -> LevelWriter {
            LevelWriter(self, batch: try Self.orThrow(leveldb_writebatch_create()))
        }

        /// LevelDB has no bounds, so each key is compared with the end of the page.
        func page(
            _ conversation: ConversationName, _ seqs: Range<UInt64>,
            _ visit: (UnsafeRawBufferPointer) -> Void
        ) throws {
            let cursor = try self.rows()
            conversation.entryKey(seqs.lowerBound).withUnsafeBytes { cursor.seek($0) }
            var count = 0
            conversation.entryKey(seqs.upperBound).withUnsafeBytes { upper in
                while cursor.isValid, OrderedKey.less(cursor.key, upper) {
                    visit(cursor.value)
                    count += 1
                    if count == seqs.count { break }
                    cursor.next()
                }
            }
        }

        func scan(
            from conversation: ConversationName, rows: Int,
            _ visit: (UnsafeRawBufferPointer) -> Void
        ) throws {
            let cursor = try self.rows()
            ([1] + conversation.prefix).withUnsafeBytes { cursor.seek($0) }
            var count = 0
            while cursor.isValid, count < rows, cursor.key.first == 1 {
                visit(UnsafeRawBufferPointer(rebasing: cursor.key[1...]))
                count += 1
                if count < rows { cursor.next() }
            }
        }

        /// There is no range delete: every row is looked up and removed.
        func drop(_ conversation: ConversationName) throws {
            let batch = try Self.orThrow(leveldb_writebatch_create())
            defer { leveldb_writebatch_destroy(batch) }
            for keyspace in [1, 2, 5] as [UInt8] {
                let prefix = [keyspace] + conversation.prefix
                let cursor = try self.rows()
                prefix.withUnsafeBytes { cursor.seek($0) }
                while cursor.isValid, cursor.key.starts(with: prefix) {
                    leveldb_writebatch_delete(batch, cursor.key.chars, cursor.key.count)
                    cursor.next()
                }
            }
            try Self.checked { leveldb_write(database, asyncWrites, batch, $0) }
        }

        /// Not told.
        var blockReads: UInt64? { nil }

        /// There is no such call, but compacting a range without keys does nothing else. Opening
        /// the store again would make LevelDB replay its log and lose its caches.
        func flush() { leveldb_compact_range(database, "", 0, "", 0) }

        func checkpoint(to directory: String) throws {
            throw EngineError("leveldb: there are no checkpoints")
        }

        func compact() { leveldb_compact_range(database, nil, 0, nil, 0) }

        /// LevelDB does not tell. While it works, its directory has tables that no level lists:
        /// outputs that are being written, or inputs that are being removed.
        ///
        /// Inputs that a reader held when their merge ended stay until the next flush. So when such
        /// files have not changed for half a second, LevelDB is given one.
        var isIdle: Bool {
            if listsAllTables { return true }
            let sizes = Meter.files(of: directory).map(\.bytes)
            let isStuck = (0..<100).allSatisfy { _ in
                Pause.milliseconds(5)
                return !listsAllTables && Meter.files(of: directory).map(\.bytes) == sizes
            }
            if isStuck { flush() }
            return false
        }

        private var listsAllTables: Bool {
            let listed = (0..<Self.levels).reduce(0) { count, level in
                guard
                    let text = leveldb_property_value(
                        database, "leveldb.num-files-at-level\(level)")
                else { return count }
                defer { leveldb_free(text) }
                return count + (Int(String(cString: text)) ?? 0)
            }
            return listed == Meter.tables(in: directory).count
        }

        func close() {
            leveldb_close(database)
            leveldb_writeoptions_destroy(asyncWrites)
            leveldb_writeoptions_destroy(syncWrites)
            leveldb_readoptions_destroy(reads)
            leveldb_writebatch_destroy(batch)
            leveldb_options_destroy(options)
            leveldb_cache_destroy(cache)
            leveldb_filterpolicy_destroy(filter)
        }
    }

    /// Appends messages as write batches; LevelDB groups the commits of its threads itself.
    final class LevelWriter: ChatWriter {
        private let engine: LevelEngine
        private let batch: OpaquePointer
        private let builder = ChatRowBuilder()

        init(_ engine: LevelEngine, batch: OpaquePointer) {
            self.engine = engine
            self.batch = batch
        }

        deinit { leveldb_writebatch_destroy(batch) }

        func commit(_ message: ChatMessage) throws { try write(message, engine.syncWrites) }
        func load(_ message: ChatMessage) throws { try write(message, engine.asyncWrites) }

        private func write(_ message: ChatMessage, _ options: OpaquePointer) throws {
            leveldb_writebatch_clear(batch)
            builder.rows(of: message) { key, value in
                leveldb_writebatch_put(batch, key.chars, key.count, value.chars, value.count)
            }
            try LevelEngine.checked { leveldb_write(engine.database, options, batch, $0) }
        }
    }

    /// A LevelDB iterator as a cursor.
    final class LevelRows: RowCursor {
        private let iterator: OpaquePointer

        init(_ iterator: OpaquePointer) { self.iterator = iterator }

        deinit { leveldb_iter_destroy(iterator) }

        func seekToFirst() { leveldb_iter_seek_to_first(iterator) }
        func seekToLast() { leveldb_iter_seek_to_last(iterator) }
        func seek(_ key: UnsafeRawBufferPointer) {
            leveldb_iter_seek(iterator, key.chars, key.count)
        }
        func next() { leveldb_iter_next(iterator) }
        func previous() { leveldb_iter_prev(iterator) }
        var isValid: Bool { leveldb_iter_valid(iterator) != 0 }

        var rowBytes: Int {
            let (key, value) = (key, value)
            return copy(of: key.baseAddress, key.count).count
                + copy(of: value.baseAddress, value.count).count
        }

        /// The row's value; lives until the cursor moves. Only when valid.
        var value: UnsafeRawBufferPointer {
            var count = 0
            let value = leveldb_iter_value(iterator, &count)
            return UnsafeRawBufferPointer(start: value, count: count)
        }

        /// The row's key; lives until the cursor moves. Only when valid.
        var key: UnsafeRawBufferPointer {
            var count = 0
            let key = leveldb_iter_key(iterator, &count)
            return UnsafeRawBufferPointer(start: key, count: count)
        }
    }
#endif
