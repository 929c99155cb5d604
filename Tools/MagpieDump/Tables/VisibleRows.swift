import Bytes
import ChatEngine
import LSMTree
import Platform
import SortedTable

/// The rows of one keyspace as a reader of the tree sees them, from the tables of its manifest:
/// of each key the newest, unless it is a delete, a range delete hides it, or it has expired. By
/// sequences, not by levels, so it is a second opinion on the tree's own merge.
struct VisibleRows {
    private var merge: TableMerge
    private let expiry: Expiry
    /// The user key of the current row; nil at the end.
    private(set) var key: [UInt8]?
    /// Its value.
    private(set) var value: [UInt8] = []

    /// Stands on the first row.
    ///
    /// - Parameter now: rows that expired by then, in wall milliseconds, are left out: compaction
    ///   may have dropped them or not.
    init(
        _ tables: [TableSummary], keyspace: UInt8, from first: [UInt8]? = nil, now: UInt64,
        open: @escaping (TableSummary) throws -> TableReader
    ) throws {
        merge = try TableMerge(tables, from: first, open: open)
        expiry = Expiry(keyspace: keyspace, now: now)
        try advance()
    }

    /// Moves to the next row.
    mutating func advance() throws {
        while merge.isValid {
            let userKey = [UInt8](InternalKey.userKey(merge.key))
            let sequence = InternalKey.sequence(merge.key)
            let isHidden =
                InternalKey.kind(merge.key) == .delete || expiry.hides(merge.value)
                || merge.covering.contains { $0.tombstone.sequence > sequence }
            if !isHidden { value = [UInt8](merge.value) }
            // The older rows of the key follow.
            repeat {
                try merge.next()
            } while merge.isValid && InternalKey.userKey(merge.key).elementsEqual(userKey)
            if !isHidden {
                key = userKey
                return
            }
        }
        key = nil
    }
}

/// Tells which rows of a keyspace have expired.
struct Expiry {
    /// In wall milliseconds; 0 if the keyspace's rows never expire.
    private let now: UInt64

    init(keyspace: UInt8, now: UInt64) {
        let options = KeySchema.all.first { $0.keyspace.rawValue == keyspace }
        self.now = options?.isExpiring == true ? now : 0
    }

    func hides(_ value: UnsafeRawBufferPointer) -> Bool {
        guard now > 0, value.count >= 8 else { return false }
        let expiry = UInt64(littleEndian: value.loadUnaligned(as: UInt64.self))
        return expiry > 0 && expiry <= now
    }
}
