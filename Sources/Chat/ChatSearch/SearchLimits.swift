/// Every limit of the search index's upkeep and of one search, in one place.
package enum SearchLimits {
    /// Searches that wait for the indexer or for a search lane.
    package static let searchesMax = 1_024
    /// Items of touched entries that wait for the indexer.
    static let touchesMax = 65_536
    /// Bytes of new messages that wait with them; further ones are read from the rows.
    static let heldBytesMax = 4 << 20
    /// The indexer looks so long after the first entry that touched something, unless it is asked.
    static let delay = Duration.milliseconds(100)
    /// A tail that nobody searches takes this many times its usual changes, which saves its
    /// documents one tier of merges.
    static let tailGrowth: Int = 8
    /// Such a tail is committed when a burst has been over for so long: 250 ms.
    static let quietNs: UInt64 = 250_000_000
    /// The shards divide the changes that may wait in memory, but each may hold this many.
    static let tailShareMin = 2_048
    /// So many changes are prepared for searches once and for all; fewer again with what follows.
    static let stageEvents = 128
    /// The shards divide the bytes of those changes too, but each may have this many.
    static let tailShareBytesMin: Int = 1 << 20
    /// Rows that the indexer looks at in one turn.
    static let turnRows = 1_024
    /// Rows that it looks at before it answers one who asks; what is left is said to be missing.
    static let catchUpRows = 8_192
    /// Rows that a rebuild of an index reads in one turn.
    static let scanRows = 512
    /// The least that a rebuild rests between two turns: 1 ms.
    static let restNs: UInt64 = 1_000_000
    /// From an error of an index to the next try.
    static let pauseNsMin: UInt64 = 1_000_000_000
    /// And at most.
    static let pauseNsMax: UInt64 = 300_000_000_000
    /// Postings and documents that one search may look at.
    static let workMax = 20_000_000
    /// The hits that one source sends end with the first that reaches this size.
    static let partBytesMax = 1 << 20
    /// How long one search may look for more.
    static let nsMax: UInt64 = 2_000_000_000
}
