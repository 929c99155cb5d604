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
        let file = try onDisk { () throws(DiskError) in try files.file(location.volume) }
        let pages = (range.lowerBound / Self.pageBytes)..<BlobFormat.pages(range.upperBound)
        do {
            var bytes = try VolumePage.read(pages, of: location, salt: salt, in: file)
            bytes.removeFirst(Int(range.lowerBound % Self.pageBytes))
            bytes.removeLast(bytes.count - range.count)
            return bytes
        } catch {
            if case .corrupt = error {
                state.withLock { $0.index.note(corrupt: location, of: hash) }
            }
            throw error
        }
    }
}
