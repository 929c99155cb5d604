import Replication

/// Both sides of shard snapshots.
struct SnapshotExchange: Sendable {
    let source: SnapshotSource
    let fetcher: SnapshotFetcher

    /// Takes a frame about snapshots; from any thread.
    func take(_ frame: PeerFrame, from node: NodeNumber) {
        if case .snapshotAsk(let cursor) = frame {
            source.ask(cursor, from: node)
        } else {
            fetcher.take(frame, from: node)
        }
    }

    func stop() {
        source.stop()
        fetcher.stop()
    }
}
