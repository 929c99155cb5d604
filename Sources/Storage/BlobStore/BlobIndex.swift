/// Where every blob stands, and how much of each volume is still in use.
struct BlobIndex {
    struct Volume {
        let salt: UInt64
        /// Part of it could not be read at the start, so it may hold blobs that nobody knows of.
        var isDamaged = false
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
    /// Bytes of all blobs.
    private(set) var bytes: UInt64 = 0
    private(set) var garbageBytes: UInt64 = 0

    mutating func add(volume id: UInt64, salt: UInt64, isDamaged: Bool = false) {
        volumes[id] = Volume(salt: salt, isDamaged: isDamaged)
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

    mutating func remove(_ hash: BlobHash) {
        guard let location = locations.removeValue(forKey: hash) else { return }
        corrupt.remove(hash)
        bytes -= location.length
        volumes[location.volume]?.liveBytes -= BlobFormat.recordBytes(location.length)
        note(garbage: location)
    }

    mutating func remove(volume id: UInt64) {
        garbageBytes -= volumes.removeValue(forKey: id)?.garbageBytes ?? 0
    }

    /// Where a blob stands that is not known to be corrupt.
    func sound(_ hash: BlobHash) -> BlobLocation? {
        corrupt.contains(hash) ? nil : locations[hash]
    }
}
