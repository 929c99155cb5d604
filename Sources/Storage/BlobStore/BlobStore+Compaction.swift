import Platform
import Synchronization

/// Giving space back. A removed blob is garbage in its volume; compaction moves the other blobs out
/// and removes the file. Nothing is ever overwritten.
extension BlobStore {
    /// Which volumes are worth compacting.
    package enum Effort: Sendable {
        /// Those that are all garbage.
        case free
        /// Those of which a quarter is garbage.
        case cheap
        /// All with garbage, and those that need their index because a header is damaged.
        case thorough
        /// Also those that have a damaged header. The owner knows that it lacks no blob.
        case withDamaged
        /// Also those with bad sectors. The owner also knows that the errors have lasted.
        case withUnreadable
    }

    /// Forgets a blob. Until its volume is compacted, a start finds the blob again, and the owner
    /// has to remove it again.
    package func remove(_ hash: BlobHash) { state.withLock { $0.index.remove(hash) } }

    /// Volumes to compact, those with the least to move first. A volume with a corrupt blob is left
    /// alone until that is replaced or removed: its other pages may be the last ones.
    package func volumes(worth effort: Effort) -> [UInt64] {
        state.withLock { state in
            let damaged = state.index.corrupt.union(state.index.unreadable.keys)
            let spared = Set(damaged.compactMap { state.index.locations[$0]?.volume })
            return state.index.volumes
                .filter { id, volume in
                    if spared.contains(id) { return false }
                    if state.index.unreadableVolumes.contains(id) {
                        return effort == .withUnreadable
                    }
                    if volume.isDamaged {
                        return effort == .withDamaged || effort == .withUnreadable
                    }
                    if volume.hasBadHeader, effort != .free, effort != .cheap { return true }
                    if effort == .free, volume.liveBytes > 0 { return false }
                    return volume.garbageBytes > (effort == .cheap ? volume.liveBytes / 3 : 0)
                }
                .map { ($0.value.liveBytes, $0.key) }.sorted(by: <).map(\.1)
        }
    }

    /// The paths of the volumes that damage keeps from being compacted, so that removed blobs stay
    /// in them.
    package var damagedVolumes: [String] {
        state.withLock { state in
            let damaged = state.index.corrupt.union(state.index.unreadable.keys)
            let spared = Set(damaged.compactMap { state.index.locations[$0]?.volume })
            return state.index.volumes.filter { id, volume in
                volume.isDamaged || state.index.unreadableVolumes.contains(id)
                    || spared.contains(id) && volume.garbageBytes > 0
            }.keys.sorted()
        }.map { files.path($0) }
    }

    /// Moves blobs of about `bytesMax` bytes out of a volume, and removes it when none is left.
    /// One thread at a time compacts.
    ///
    /// - Returns: the bytes that were moved, and whether the volume is gone.
    package func compact(
        _ id: UInt64, bytesMax: UInt64
    ) throws(BlobError) -> (movedBytes: UInt64, isGone: Bool) {
        try seal { $0.id == id }
        var moved: UInt64 = 0
        while moved < bytesMax, let (hash, location) = nextBlob(of: id) {
            let content = try bytes(hash, at: location, 0..<location.length)
            _ = try write([ShortBlob(hash: hash, bytes: content, replaced: location)])
            moved += BlobFormat.recordBytes(location.length)
            state.withLock { $0.compacted.passed += 1 }
        }
        // The copies are durable before the originals go.
        try inSync { () throws(BlobError) in try syncShared() }
        let isEmpty = state.withLock { $0.index.volumes[id]?.liveBytes ?? 0 == 0 }
        if isEmpty {
            try onDisk { () throws(DiskError) in try files.remove(id) }
            state.withLock { state in
                state.index.remove(volume: id)
                state.unindexed.removeAll { $0 == id }
                state.unscanned.remove(id)
            }
            try onDisk { () throws(DiskError) in try fileSystem.syncDirectory(directory) }
        }
        return (moved, isEmpty)
    }

    /// The next blob that still stands in a volume.
    private func nextBlob(of id: UInt64) -> (BlobHash, BlobLocation)? {
        state.withLock { state in
            if state.compacted.volume != id { state.compacted = (id, 0) }
            for hash in state.index.volumes[id]?.hashes.dropFirst(state.compacted.passed) ?? [] {
                if let location = state.index.locations[hash], location.volume == id {
                    return (hash, location)
                }
                state.compacted.passed += 1
            }
            return nil
        }
    }
}
