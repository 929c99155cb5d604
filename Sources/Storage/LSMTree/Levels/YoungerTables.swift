import Platform
import SortedTable

/// The tables that may hide rows of an older one, youngest first.
struct YoungerTables {
    let all: [TableHandle]

    /// The kind of the newest row or range delete that hides `row`; nil if it is live.
    func hider(of row: ShownRow) throws(TableError) -> RowKind? {
        let key = row.userKey
        for other in all where other.metadata.spans(key) {
            let cover = other.tombstones?.newest(covering: key, at: InternalKey.sequenceMax) ?? 0
            if cover > row.sequence { return .rangeDelete }
            if let found = try other.find(key), found.sequence > row.sequence { return found.kind }
        }
        return nil
    }
}
