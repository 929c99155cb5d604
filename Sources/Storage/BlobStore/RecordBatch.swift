import Platform

/// The records that go to the shared volume in one write. Each batch uses the memory of the last.
struct RecordBatch {
    private var bytes: [UInt8] = []
    /// Where in the volume the batch begins.
    private var start: UInt64 = 0

    /// Where in the volume it ends.
    var end: UInt64 { start + UInt64(bytes.count) }

    /// Replaces the records by those of `blobs`, and returns where each will stand.
    mutating func fill(with blobs: [BlobStore.ShortBlob], for volume: BlobStore.Volume)
        -> [BlobLocation]
    {
        let count = blobs.reduce(0) { $0 + Int(BlobFormat.recordBytes(UInt64($1.bytes.count))) }
        start = volume.end
        bytes.removeAll(keepingCapacity: true)
        bytes.reserveCapacity(count)
        return blobs.map { blob in
            let (offset, length) = (end, UInt64(blob.bytes.count))
            let header = BlobRecordHeader(
                kind: .blob, length: length, mark: volume.durableEnd, hash: blob.hash)
            bytes += header.encode(salt: volume.salt, offset: offset)
            VolumePage.append(blob.bytes[...], salt: volume.salt, offset: end, to: &bytes)
            let padding = Int(offset + BlobFormat.recordBytes(length) - end)
            bytes += repeatElement(0, count: padding)
            return BlobLocation(volume: volume.id, offset: offset, length: length)
        }
    }

    func write(to file: any File) throws(DiskError) { try file.write(bytes, at: start) }

    mutating func freeMemory() { self = RecordBatch() }
}
