package import Platform
import Synchronization

/// The indexes of sealed volumes. Both methods read all record headers of one volume, and are for
/// the thread that compacts.
extension BlobStore {
    /// Writes the index of one sealed volume that lacks it. After a failure, that volume is left
    /// until the next start, which reads its headers.
    ///
    /// - Returns: false if there is no such volume.
    @discardableResult
    package func indexSealedVolume() throws(BlobError) -> Bool {
        let next = state.withLock { state -> UInt64? in
            guard !state.isDead, let id = state.unindexed.first(where: { $0 != state.shared?.id })
            else { return nil }
            state.unindexed.removeAll { $0 == id }
            return id
        }
        guard let next else { return false }
        try onDisk { () throws(DiskError) in
            guard let scan = try files.scan(next), let header = scan.header,
                scan.corruption.isEmpty, scan.end == scan.size
            else { return }
            try fileSystem.replace(
                files.indexPath(next),
                with: VolumeIndexFormat.encode(scan.blobs, salt: header.salt, size: scan.size))
        }
        return true
    }

    /// Checks the headers of the blob's volume, if the start has not read them and no call has
    /// since. A volume with a damaged one is written again by the next thorough compaction.
    package func verifyHeaders(around hash: BlobHash) throws(BlobError) -> [Corruption] {
        let id = state.withLock { state in
            state.index.locations[hash].flatMap { state.unscanned.remove($0.volume) }
        }
        guard let id, let scan = try onDisk({ () throws(DiskError) in try files.scan(id) }) else {
            return []
        }
        var corruption = scan.corruption
        if corruption.isEmpty, scan.end != scan.size {
            corruption = [
                Corruption(
                    file: files.path(id), offset: scan.end, expected: "the records of its index",
                    found: "other bytes")
            ]
        }
        if !corruption.isEmpty { state.withLock { $0.index.note(badHeaderIn: id) } }
        return corruption
    }
}
