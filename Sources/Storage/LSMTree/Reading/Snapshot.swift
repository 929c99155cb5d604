import Bytes
import Platform
package import SortedTable
import Synchronization

/// The tree at one sequence. It never changes, whatever is written, cut or compacted meanwhile;
/// it keeps the files it can see on disk, so it must not live for hours.
///
/// A read beyond the ``HeldRanges`` of that moment throws. Use from any thread, several at once.
package final class Snapshot: Sendable {
    let view: View
    /// Rows up to this sequence are visible.
    package let sequence: SequenceNumber
    /// Rows that expire up to this may be left out.
    private let expiryHorizon: UInt64
    private let tree: TreeContext

    init(view: View, sequence: SequenceNumber, expiryHorizon: UInt64, tree: TreeContext) {
        self.view = view
        self.sequence = sequence
        self.expiryHorizon = expiryHorizon
        self.tree = tree
    }

    /// A copy of the value of `key`, or nil.
    package func get(_ keyspace: Keyspace, key: [UInt8]) throws(TreeError) -> [UInt8]? {
        try key.withRaw { key throws(TreeError) in
            let epochGuard = tree.gate.enter()
            defer { tree.gate.leave(epochGuard) }
            return try find(keyspace, key, epochGuard).map { [UInt8]($0) }
        }
    }

    /// Begins to watch keys for changes since this snapshot. The watch does not keep the snapshot.
    package func watch() -> RowWatch {
        RowWatch(tree.stamps, sequence: sequence, viewNumber: view.number.load(ordering: .relaxed))
    }

    /// True when `key` has a value.
    package func contains(_ keyspace: Keyspace, key: [UInt8]) throws(TreeError) -> Bool {
        try key.withRaw { key throws(TreeError) in
            let epochGuard = tree.gate.enter()
            defer { tree.gate.leave(epochGuard) }
            return try find(keyspace, key, epochGuard) != nil
        }
    }

    /// Gives the value of `key` to `body` without a copy; nil when there is none. The bytes live
    /// only during the call. Throws ``TreeError`` or what `body` throws.
    package func withValue<Result>(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer,
        _ body: (UnsafeRawBufferPointer) throws -> Result
    ) throws -> Result? {
        let epochGuard = tree.gate.enter()
        defer { tree.gate.leave(epochGuard) }
        guard let value = try find(keyspace, key, epochGuard) else { return nil }
        return try body(value)
    }

    private func find(
        _ keyspace: Keyspace, _ key: UnsafeRawBufferPointer, _ epochGuard: EpochGate.Guard
    ) throws(TreeError) -> UnsafeRawBufferPointer? {
        try view.held?.require(keyspace, key)
        do throws(TableError) {
            return try view.plans[tree.places[keyspace]].find(key, at: sequence, epochGuard)
        } catch {
            throw TreeError(error)
        }
    }

    /// An iterator over `lower ..< upper`; nil as `upper`: to the end. Not positioned yet. Of rows
    /// that were expired when the snapshot was taken, some are left out.
    package func makeIterator(
        _ keyspace: Keyspace, lower: [UInt8] = [], upper: [UInt8]? = nil
    ) throws(TreeError) -> TreeIterator {
        try view.held?.require(keyspace, from: lower, to: upper)
        let place = tree.places[keyspace]
        let prefix = filterPrefix(place, lower, upper)
        do throws(TableError) {
            let cursor = try view.plans[place].makeCursor(
                at: sequence, lower: lower, upper: upper, prefix: prefix,
                levels: view.keyspaces[place],
                expiryHorizon: tree.options.keyspaces[place].isExpiring ? expiryHorizon : 0)
            return TreeIterator(
                snapshot: self, place: place, cursor: cursor, lower: lower, upper: upper)
        } catch {
            throw TreeError(error)
        }
    }

    /// Visits the rows whose keys are `prefix` and one of `numbers`, ascending, until `body`
    /// returns false. It stops at the first level that has them all, and costs a step a number.
    ///
    /// - Precondition: the numbers are above 0, and the prefix is that of the keyspace's filters.
    package func scan(
        _ keyspace: Keyspace, prefix: [UInt8], numbers: Range<UInt64>,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        let place = tree.places[keyspace]
        precondition(
            numbers.lowerBound > 0
                && prefix.count == tree.options.keyspaces[place].filterPrefixLength,
            "numbers from 1 on follow the prefix of the filters")
        try view.held?.require(keyspace, from: prefix, to: prefix + [0xFF])
        var scan = NumberedScan(
            view.plans[place], view.keyspaces[place], at: sequence, prefix: prefix,
            below: numbers.upperBound)
        for number in numbers {
            let row: UnsafeMutablePointer<ShownRow>?
            do throws(TableError) { row = try scan.row(number) } catch { throw TreeError(error) }
            if let row, try !body(row.pointee.userKey, row.pointee.value) { break }
        }
        // The rows lie in the scan's sources, and those in this snapshot's view.
        _ = consume scan
        withExtendedLifetime(self) {}
    }

    /// Charges a bundle of steps to the source of the delete on which `cursor` stands.
    @inline(never)
    func chargeDeadRows(at cursor: borrowing MergeCursor, in place: Int) {
        guard tree.options.compactsForReads else { return }
        if let table = cursor.table {
            DeadRows.charge(table, tree.alarm)
        } else if cursor.isOnYoungest {
            DeadRows.charge(view.active.parts[place], of: view.active, tree.alarm)
        }
    }

    func tables(of keyspace: Keyspace) -> KeyspaceLevels { view.keyspaces[tree.places[keyspace]] }

    /// The same moment with other tables in one keyspace, for a ``Salvage``.
    func replacingTables(of keyspace: Keyspace, with tables: KeyspaceLevels) -> Snapshot {
        var keyspaces = view.keyspaces
        keyspaces[tree.places[keyspace]] = tables
        return Snapshot(
            view: View(
                active: view.active, frozen: view.frozen, keyspaces: keyspaces, held: view.held),
            sequence: sequence, expiryHorizon: expiryHorizon, tree: tree)
    }

    /// The prefix that all keys of the range share and that table filters know, or nil.
    private func filterPrefix(_ place: Int, _ lower: [UInt8], _ upper: [UInt8]?) -> [UInt8]? {
        guard let length = tree.options.keyspaces[place].filterPrefixLength, lower.count >= length,
            let upper
        else { return nil }
        let prefix = Array(lower[..<length])
        if let end = OrderedKey.successor(ofPrefix: prefix), KeyOrder.less(end, upper) {
            return nil
        }
        return prefix
    }
}

/// What all snapshots of a tree share.
final class TreeContext: Sendable {
    let options: TreeOptions
    let places: KeyspacePlaces
    let gate: EpochGate
    let alarm: TableAlarm
    let stamps: WriteStamps = WriteStamps()

    init(options: TreeOptions, gate: EpochGate, alarm: TableAlarm) {
        self.options = options
        self.gate = gate
        self.alarm = alarm
        places = KeyspacePlaces(options)
    }
}
