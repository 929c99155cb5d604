/// How the files that storage may hold open are divided among its parts. A process that may open
/// few gets fewer, larger tables and a shorter log; it never runs out by design.
package struct OpenFileShares: Equatable, Sendable {
    /// What all parts together can make use of.
    static let most = 2_400
    /// Lock, manifests, ballast, directories being synced, files of the search index on their way
    /// into memory.
    private static let others = 16
    private static let tablesMin = 16

    /// Segments of the log.
    package let log: Int
    /// Media volumes kept open for reading.
    package let volumes: Int
    /// Uploads under way: a long one has a file of its own.
    let uploads: Int
    /// Tables; see ``TreeOptions/tablesMax``.
    package let tables: Int

    /// Shares of `total` files.
    init(of total: Int) {
        log = min(max(total / 8, 8), 64)
        volumes = min(max(total / 16, 4), 64)
        uploads = min(max(total / 8, 4), 256)
        let left = min(total, Self.most) - log - volumes - uploads - Self.others
        tables = max(left, Self.tablesMin)
    }

    /// Half of the log's files hold entries that no table has yet, half what peers may still need.
    package var unflushedSegments: Int { log / 2 }
}
