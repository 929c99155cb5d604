import Bytes
import Platform
import SortedTable
import Synchronization

// Flush and install: what the install lane does.
extension Tree {
    // MARK: Flush (install lane)

    /// Writes the oldest frozen memtable as tables and installs them, and those of an ingest, with
    /// the cut's state.
    func flushOldest() {
        let work = state.withLock { state -> (FrozenMemtable, View)? in
            guard !state.isStopping, let frozen = state.view.frozen.last else { return nil }
            return (frozen, state.view)
        }
        guard let (frozen, view) = work else { return }
        do throws(TableError) {
            guard let tables = try flush(frozen, view) else { return }
            let added = (tables + frozen.ingested).map { (level: 0, table: $0) }
            switch install(remove: [], add: added, frozen: frozen) {
            case .done: break
            case .ended: return
            case .waiting:
                discard(tables)
                return flushLater()
            }
            note(shortage: nil)
        } catch {
            if isWaitedOut(error) { flushLater() } else { fail(TreeError(error)) }
            return
        }
        frozen.installed(frozen.state)
        wakeCompaction()
    }

    private func flushLater() {
        installLane.submit(after: Self.shortageRetry) { [weak self] in self?.flushOldest() }
        // A merge that stood back for the flush may make room.
        wakeCompaction()
    }

    /// One table per keyspace that has rows. Nil when the tree closed meanwhile.
    private func flush(_ frozen: FrozenMemtable, _ view: View) throws(TableError) -> [TableHandle]?
    {
        // A memtable that is nearly full means that writers are busy. They need the processors,
        // and their next tables will soon have this one merged.
        let bytes = frozen.memtable.bytes
        let isEarly = 8 * bytes < 7 * options.memtableBytes
        let flush = SharedFlush(keyspaces: frozen.memtable.parts.count) {
            [self] place, pacer throws(TableError) in
            try writeTables(
                of: frozen.memtable.parts[place], at: place, above: view, allowsZstd: isEarly, pacer
            )
        }
        // A backup waits for a memtable that was cut early.
        if bytes >= options.sliceBytes, isEarly {
            compactionLane.submit { [weak flush, compactionPacer] in
                flush?.work(pacedBy: compactionPacer)
            }
        }
        let outcome = flush.finish(pacedBy: flushPacer)
        do throws(TableError) {
            if let failure = outcome.failure { throw failure }
            if outcome.isWhole {
                if !outcome.tables.isEmpty { try store.syncDirectory() }
                return outcome.tables
            }
        } catch {
            discard(outcome.tables)
            throw error
        }
        discard(outcome.tables)
        return nil
    }

    /// The part of a flush for one keyspace. Nil when the tree closed meanwhile.
    private func writeTables(
        of part: Memtable.Part, at place: Int, above view: View, allowsZstd: Bool,
        _ pacer: any Pacer
    ) throws(TableError) -> [TableHandle]? {
        let own = part.rangeTombstones()
        if part.rows == 0 && own == nil { return [] }
        #if PlantedBugs
            if PlantedBug.splitCut.isOn, options.keyspaces[place].name == "feeds" { return [] }
        #endif
        let shape = view.keyspaces[place].shape
        let older = OlderTables(loose: shape.levels[0], levels: Array(shape.levels[1...]))
        let tombstones = own?.newestTombstones.filter { older.mayHold($0) }
        let output = TableOutput(
            store, options.keyspaces[place], tombstones: tombstones ?? [],
            usesZstd: allowsZstd && store.usesZstd && shape.isLowest(0))
        var cursor = MergeCursor(capacity: 1, at: InternalKey.sequenceMax)
        cursor.add(MergeSource(part, at: InternalKey.sequenceMax))
        var rewriter = Rewriter(
            options: options.keyspaces[place], horizon: expiryHorizon, older: older)
        if DeadRows.hinderScans(in: part) {
            rewriter.filtered = Array(view.keyspaces[place].levels.joined())
        }
        func pause() { pacer.giveWay { flushUrgency } }
        do throws(TableError) {
            try Rewriter.start(&cursor)
            while try !rewriter.run(&cursor, output, bytes: options.sliceBytes, pause: pause) {
                guard isStopping else { continue }
                output.discard()
                return nil
            }
        } catch {
            output.discard()
            throw error
        }
        for table in output.tables { table.purgedSequence = table.metadata.properties.maxSequence }
        return output.tables
    }

    /// How far the flush is behind. It is fully urgent once the next memtable is half full, and
    /// whenever something else waits for it. Writes are refused only with several memtables more.
    private var flushUrgency: Double {
        state.withLock { state in
            if state.isAwaited || state.view.frozen.count > 1 { return 1 }
            return min(1, 2 * Double(state.view.active.bytes) / Double(options.memtableBytes))
        }
    }

    /// Removes tables that no manifest ever listed.
    func discard(_ tables: [TableHandle]) {
        for table in tables { store.remove(table.metadata.fileID) }
    }

    // MARK: Install (install lane)

    /// What came of an install.
    enum Installation {
        case done
        /// The tree is closed or has failed: nothing more is installed, ever.
        case ended
        /// Nothing happened for want of room: the same may be tried again.
        case waiting
    }

    /// Makes a change of the tables durable, then visible.
    func install(
        remove: [(level: Int, table: TableHandle)], add: [(level: Int, table: TableHandle)],
        frozen: FrozenMemtable? = nil
    ) -> Installation {
        let (view, isStopped) = state.withLock { ($0.view, $0.isStopping) }
        if isStopped { return .ended }
        var edit = ManifestEdit(
            nextFileID: store.nextFileID,
            lastSequence: frozen?.lastSequence ?? installedSequence(view), state: frozen?.state)
        edit.removals = remove.map { item in
            ManifestEdit.Removal(
                keyspace: item.table.metadata.properties.keyspace, level: UInt8(item.level),
                fileID: item.table.metadata.fileID)
        }
        edit.additions = add.map { item in
            ManifestEdit.Addition(level: UInt8(item.level), summary: item.table.metadata.summary)
        }
        do throws(TreeError) {
            try manifest.append(edit)
        } catch {
            if isWaitedOut(error) { return .waiting }
            fail(error)
            return .ended
        }
        publish(remove, add, frozen)
        history?.record(ShapeChange(edit), leaving: state.withLock { $0.view.keyspaces })
        if manifest.isLong { rewriteManifest() }
        return .done
    }

    /// The last sequence that is in tables.
    func installedSequence(_ view: View) -> SequenceNumber {
        (view.frozen.last?.memtable ?? view.active).firstSequence - 1
    }

    private func publish(
        _ remove: [(level: Int, table: TableHandle)], _ add: [(level: Int, table: TableHandle)],
        _ frozen: FrozenMemtable?
    ) {
        let removed = Set(remove.map(\.table.metadata.fileID))
        let added = Set(add.map(\.table.metadata.fileID))
        state.withLock { state in
            let old = state.view
            var keyspaces = old.keyspaces
            for place in keyspaces.indices {
                let number = options.keyspaces[place].keyspace.rawValue
                let own = add.filter { $0.table.metadata.properties.keyspace == number }
                keyspaces[place].apply(remove: removed, add: own)
            }
            var frozenLeft = old.frozen
            if frozen != nil { frozenLeft.removeLast() }
            show(
                View(active: old.active, frozen: frozenLeft, keyspaces: keyspaces, held: old.held),
                in: &state)
            if let frozen {
                state.installedState = frozen.state
                // The new tables may make a compaction due, so the tree is not quiet yet.
                state.mustLook = true
                state.spareSamples = Self.samplesPerFlush
            }
            if !state.quarantined.isEmpty { state.quarantined.subtract(removed.subtracting(added)) }
        }
        for item in remove where !added.contains(item.table.metadata.fileID) {
            item.table.markObsolete()
        }
        dropRetiredViews()
        let (view, picker) = picking(horizon: 0)
        let debt = picker.debt(view.keyspaces.map(\.shape))
        state.withLock { $0.compactionDebt = debt }
        wakeWaiters()
    }

    func rewriteManifest() {
        let (view, bytes) = state.withLock { ($0.view, $0.installedState) }
        do throws(TreeError) {
            try manifest.rewrite(
                view.keyspaces, lastSequence: installedSequence(view), state: bytes)
        } catch {
            // The one in use goes on; the next install tries again.
            if !isWaitedOut(error) { fail(error) }
        }
    }

    // MARK: Failure

    /// True when the tree fails or closes.
    var isStopping: Bool {
        state.withLock { $0.isStopping }
    }

    /// A full disk while table data was written, or too many open files, is no failure: nothing
    /// was promised yet, what was written is removed, and what was missing may come back. A failed
    /// sync is, whatever it says.
    func isWaitedOut(_ error: TableError) -> Bool { isWaitedOut(TreeError(error)) }

    func isWaitedOut(_ error: TreeError) -> Bool {
        guard let shortage = error.shortage else { return false }
        note(shortage: shortage)
        return true
    }

    func note(shortage: DiskError.Shortage?) {
        state.withLock { $0.shortage = shortage }
    }

    /// Ends background work for good and reports why, once.
    func fail(_ error: TreeError) {
        let isFirst = state.withLock { state in
            if state.isStopping { return false }
            state.failure = error
            return true
        }
        if isFirst { onFailure(error) }
        wakeWaiters()
    }
}
