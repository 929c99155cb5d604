import Platform

/// The records that go to the shared volume in one write. Each batch uses the memory of the last.
///
/// Finding fresh pages for the page cache can take half the processor time of a short upload. So a
/// large batch may go past the cache, at the price that its blobs are first read from the disk.
struct RecordBatch {
    /// Below this size, a direct write saves less than it costs.
    private static let uncachedBytesMin: Int = 128 << 10

    private var bytes: [UInt8] = []
    /// The bytes before the first record, which align it for a direct write.
    private var lead: Int = 0
    /// Where in the volume the batch begins.
    private var start: UInt64 = 0
    private var isUncached: Bool = false

    /// Where in the volume it ends.
    var end: UInt64 { start + UInt64(bytes.count - lead) }

    /// Replaces the records by those of `blobs`, and returns where each will stand.
    mutating func fill(
        with blobs: [BlobStore.ShortBlob], for volume: BlobStore.Volume, mayBypassCache: Bool
    ) -> [BlobLocation] {
        let count = blobs.reduce(0) { $0 + Int(BlobFormat.recordBytes(UInt64($1.bytes.count))) }
        start = volume.end
        bytes.removeAll(keepingCapacity: true)
        isUncached = mayBypassCache && count >= Self.uncachedBytesMin
        // The array must not grow later, since that would move it.
        bytes.reserveCapacity(count + 2 * DirectWrite.blockBytes)
        lead = bytes.withUnsafeBytes { DirectWrite.lead(from: $0.baseAddress, for: volume.end) }
        bytes += repeatElement(0, count: lead)
        let locations = blobs.map { blob in
            let (offset, length) = (end, UInt64(blob.bytes.count))
            let header = BlobRecordHeader(
                kind: .blob, length: length, mark: volume.durableEnd, hash: blob.hash)
            bytes += header.encode(salt: volume.salt, offset: offset)
            VolumePage.append(blob.bytes[...], salt: volume.salt, offset: end, to: &bytes)
            let padding = Int(offset + BlobFormat.recordBytes(length) - end)
            bytes += repeatElement(0, count: padding)
            return BlobLocation(volume: volume.id, offset: offset, length: length)
        }
        if isUncached { fillBlock(of: volume) }
        return locations
    }

    /// A partial block would take a write of its own, in this batch and again in the next. Zeros
    /// cannot fill it, since a scan would take them for damage. Mark records are valid anywhere.
    private mutating func fillBlock(of volume: BlobStore.Volume) {
        let mark = BlobRecordHeader(kind: .mark, length: 0, mark: volume.durableEnd, hash: .none)
        while DirectWrite.gap(after: end) > 0 {
            bytes += mark.encode(salt: volume.salt, offset: end)
        }
    }

    func write(to file: any File) throws(DiskError) {
        let result = bytes[lead...].withUnsafeBytes { records in
            Result { () throws(DiskError) in
                guard isUncached else { return try file.write(records, at: start) }
                try file.write(uncached: records, at: start)
            }
        }
        try result.get()
    }

    mutating func freeMemory() { self = RecordBatch() }
}
