import Bytes
import Platform
import Synchronization

extension BlobStore {
    /// A blob is checked, and can be damaged, in pages of so many bytes.
    package static let pageBytes = UInt64(BlobFormat.pageBytes)

    /// The bytes of `range`, or of the whole blob. Every page is checked, so nothing wrong is ever
    /// returned: a bad one throws ``BlobError/corrupt(_:)``. From then on the store does not
    /// ``contains(_:)`` the blob, so that a good copy can take its place, but its other pages can
    /// still be read.
    package func bytes(
        _ hash: BlobHash, _ range: Range<UInt64>? = nil
    ) throws(BlobError) -> [UInt8] {
        while true {
            guard let location = state.withLock({ $0.index.locations[hash] }) else {
                throw .missing(hash)
            }
            let range = range ?? 0..<location.length
            guard range.upperBound <= location.length else { throw .range(location.length) }
            do {
                return try bytes(hash, at: location, range)
            } catch {
                // Compaction may have moved the blob meanwhile.
                if state.withLock({ $0.index.locations[hash] == location }) { throw error }
            }
        }
    }

    /// Fills `target` with whole pages of a blob from `offset` on, and checks them, without waiting
    /// for the disk or for another thread. So an event loop may call it.
    ///
    /// - Returns: false if it cannot, for whatever reason. ``bytes(_:_:)`` then has the bytes or
    ///   the error.
    package func readIfCached(
        _ hash: BlobHash, into target: inout MutableRawSpan, at offset: UInt64
    ) -> Bool {
        let found = state.withLockIfAvailable { state -> (BlobLocation, salt: UInt64)? in
            guard let location = state.index.sound(hash),
                let salt = state.index.volumes[location.volume]?.salt
            else { return nil }
            return (location, salt)
        }
        let count = UInt64(target.byteCount)
        guard let (location, salt) = found ?? nil, offset.isMultiple(of: Self.pageBytes),
            offset < location.length, count <= location.length - offset,
            count.isMultiple(of: Self.pageBytes) || offset + count == location.length,
            let file = files.useIfOpen(location.volume)
        else { return false }
        let start = BlobFormat.pageOffset(record: location.offset, index: offset / Self.pageBytes)
        return target.withUnsafeMutableBytes {
            VolumePage.readIfCached(into: $0, at: start, salt: salt, in: file)
        }
    }

    /// Checks every page of a blob, with little memory. `progress` is told the bytes of each step.
    package func verify(
        _ hash: BlobHash, progress: (UInt64) -> Void = { _ in }
    ) throws(BlobError) {
        guard let length = state.withLock({ $0.index.locations[hash]?.length }) else {
            throw .missing(hash)
        }
        let stepBytes = 16 * Self.pageBytes
        for start in stride(from: 0, to: length, by: Int(stepBytes)) {
            progress(UInt64(try bytes(hash, start..<min(length, start + stepBytes)).count))
        }
    }

    /// The blobs of which the disk has failed a read, and which the store still ``contains(_:)``.
    package var unreadable: [BlobHash] {
        state.withLock { Set($0.index.unreadable.keys).subtracting($0.index.corrupt) }.sorted()
    }

    /// Whether ``reread()`` has anything to try.
    package var hasReadErrors: Bool {
        state.withLock { !$0.index.unreadable.isEmpty || !$0.index.unreadableVolumes.isEmpty }
    }

    /// Tries again what the disk has failed to read, at the start or since. For the thread that
    /// compacts.
    ///
    /// - Returns: true if something is back. It may include blobs that an earlier run removed.
    package func reread() -> Bool {
        let (ranges, volumes) = state.withLock { ($0.index.unreadable, $0.index.unreadableVolumes) }
        var hasFound = false
        for (hash, range) in ranges.sorted(by: { $0.key < $1.key })
        where (try? bytes(hash, range)) != nil {
            state.withLock { $0.index.note(readable: hash) }
            hasFound = true
        }
        for id in volumes.sorted() {
            guard let scan = try? files.scan(id),
                (try? VolumeTail(scan, of: id).settle(files)) != nil
            else { continue }
            state.withLock { state in
                let count = state.index.locations.count
                state.index.take(scan, of: id)
                if state.index.locations.count > count { hasFound = true }
            }
        }
        return hasFound
    }

    /// Takes a blob for corrupt that the disk can't read.
    package func distrust(_ hash: BlobHash) {
        state.withLock { state in
            if let location = state.index.locations[hash] {
                state.index.note(corrupt: location, of: hash)
            }
        }
    }

    func bytes(
        _ hash: BlobHash, at location: BlobLocation, _ range: Range<UInt64>
    ) throws(BlobError) -> [UInt8] {
        if range.isEmpty { return [] }
        let salt = state.withLock { $0.index.volumes[location.volume]?.salt } ?? 0
        let pages = (range.lowerBound / Self.pageBytes)..<BlobFormat.pages(range.upperBound)
        do {
            let file = try onDisk { () throws(DiskError) in try files.file(location.volume) }
            var bytes = try VolumePage.read(pages, of: location, salt: salt, in: file)
            bytes.removeFirst(Int(range.lowerBound % Self.pageBytes))
            bytes.removeLast(bytes.count - range.count)
            return bytes
        } catch {
            state.withLock { $0.index.note(error, in: range, at: location, of: hash) }
            throw error
        }
    }
}
