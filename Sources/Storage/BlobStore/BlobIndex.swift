import Platform

/// Where every blob stands, and how much of each volume is still in use.
struct BlobIndex {
    struct Volume {
        var salt: UInt64
        /// Part of it could not be read at the start, so it may hold blobs that nobody knows of.
        var isDamaged = false
        /// Its index names all its blobs, but a header of theirs is damaged.
        var hasBadHeader: Bool = false
        /// Every blob that was written to it, also those that have moved or are removed.
        fileprivate(set) var hashes: [BlobHash] = []
        /// Bytes of the records that the index points to.
        fileprivate(set) var liveBytes: UInt64 = 0
        /// Bytes of the other records.
        fileprivate(set) var garbageBytes: UInt64 = 0
    }

    private(set) var locations: [BlobHash: BlobLocation] = [:]
    private(set) var volumes: [UInt64: Volume] = [:]
    /// Blobs of which a page could not be read.
    private(set) var corrupt: Set<BlobHash> = []
    /// Bytes of blobs that the disk failed to give. They may be readable later.
    private(set) var unreadable: [BlobHash: Range<UInt64>] = [:]
    /// Volumes whose last scan met such bytes.
    private(set) var unreadableVolumes: Set<UInt64> = []
    /// Bytes of all blobs.
    private(set) var bytes: UInt64 = 0
    private(set) var garbageBytes: UInt64 = 0

    mutating func add(volume id: UInt64, salt: UInt64) { volumes[id] = Volume(salt: salt) }

    /// Takes the blobs of a scan, except those that an earlier scan of the volume has found.
    mutating func take(_ scan: VolumeScan, of id: UInt64) {
        if volumes[id] == nil { add(volume: id, salt: 0) }
        if let header = scan.header { volumes[id]?.salt = header.salt }
        volumes[id]?.isDamaged = !scan.corruption.isEmpty
        if scan.isUnreadable { unreadableVolumes.insert(id) } else { unreadableVolumes.remove(id) }
        let known = Set(volumes[id]?.hashes ?? [])
        for (hash, location) in scan.blobs where !known.contains(hash) {
            // Later copies win: they were written to move an earlier one, or to mend it.
            if let other = sound(hash), other.volume > id {
                volumes[id]?.hashes.append(hash)
                note(garbage: location)
            } else {
                note(location, of: hash)
            }
        }
    }

    /// A durable record is the blob from now on; an earlier one becomes garbage.
    mutating func note(_ location: BlobLocation, of hash: BlobHash) {
        remove(hash)
        locations[hash] = location
        bytes += location.length
        volumes[location.volume]?.hashes.append(hash)
        volumes[location.volume]?.liveBytes += BlobFormat.recordBytes(location.length)
    }

    /// A durable record is of no blob.
    mutating func note(garbage location: BlobLocation) {
        let count = BlobFormat.recordBytes(location.length)
        volumes[location.volume]?.garbageBytes += count
        garbageBytes += count
    }

    mutating func note(corrupt location: BlobLocation, of hash: BlobHash) {
        if locations[hash] == location { corrupt.insert(hash) }
    }

    mutating func note(badHeaderIn id: UInt64) { volumes[id]?.hasBadHeader = true }

    /// Notes why a read has failed.
    mutating func note(
        _ error: BlobError, in range: Range<UInt64>, at location: BlobLocation, of hash: BlobHash
    ) {
        guard locations[hash] == location else { return }
        if case .corrupt = error {
            corrupt.insert(hash)
            unreadable[hash] = nil
        } else if error.diskError?.isWaitedOut == false, !corrupt.contains(hash) {
            unreadable[hash] = range
        }
    }

    /// The disk has given the bytes after all.
    mutating func note(readable hash: BlobHash) {
        if unreadable.removeValue(forKey: hash) != nil { corrupt.remove(hash) }
    }

    mutating func remove(_ hash: BlobHash) {
        guard let location = locations.removeValue(forKey: hash) else { return }
        corrupt.remove(hash)
        unreadable[hash] = nil
        bytes -= location.length
        volumes[location.volume]?.liveBytes -= BlobFormat.recordBytes(location.length)
        note(garbage: location)
    }

    mutating func remove(volume id: UInt64) {
        unreadableVolumes.remove(id)
        garbageBytes -= volumes.removeValue(forKey: id)?.garbageBytes ?? 0
    }

    /// Where a blob stands that is not known to be corrupt.
    func sound(_ hash: BlobHash) -> BlobLocation? {
        corrupt.contains(hash) ? nil : locations[hash]
    }
}
