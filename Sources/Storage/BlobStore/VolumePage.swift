import Bytes
import Platform

/// Pages with their checksums.
enum VolumePage {
    /// From one page to the next.
    private static let stepBytes: Int = BlobFormat.pageBytes + BlobFormat.checksumBytes

    /// The bytes of pages of a blob, checked.
    static func read(
        _ pages: Range<UInt64>, of location: BlobLocation, salt: UInt64, in file: any File
    ) throws(BlobError) -> [UInt8] {
        let pageBytes = UInt64(BlobFormat.pageBytes)
        let end = min(pages.upperBound * pageBytes, location.length)
        let total = Int(end - pages.lowerBound * pageBytes)
        var outcome = Result<Void, BlobError>.success(())
        // Each page is read to its place, over the checksum of the one before: nothing is copied.
        let bytes = [UInt8](unsafeUninitializedCapacity: total + BlobFormat.checksumBytes) {
            buffer, count in
            let target = UnsafeMutableRawBufferPointer(buffer)
            outcome = Result { () throws(BlobError) in
                for index in pages {
                    let length = min(BlobFormat.pageBytes, total - count)
                    let place = target[count..<(count + length + BlobFormat.checksumBytes)]
                    let offset = BlobFormat.pageOffset(record: location.offset, index: index)
                    try read(into: .init(rebasing: place), at: offset, salt: salt, in: file)
                    count += length
                }
            }
        }
        try outcome.get()
        return bytes
    }

    /// Reads one page and its checksum.
    private static func read(
        into target: UnsafeMutableRawBufferPointer, at offset: UInt64, salt: UInt64,
        in file: any File
    ) throws(BlobError) {
        func corrupt(_ expected: String, _ found: String) -> BlobError {
            .corrupt(file: file.path, offset: offset, expected: expected, found: found)
        }
        let count = try onDisk { () throws(DiskError) in
            try file.readPatiently(into: target, at: offset)
        }
        guard count == target.count else { throw corrupt("\(target.count) bytes", "\(count)") }
        let page = UnsafeRawBufferPointer(rebasing: target.dropLast(BlobFormat.checksumBytes))
        let stored = target.loadUnaligned(fromByteOffset: page.count, as: UInt64.self).littleEndian
        let computed = BlobFormat.pageChecksum(page, salt: salt, offset: offset)
        guard stored == computed else {
            throw corrupt("checksum \(String(stored, radix: 16))", String(computed, radix: 16))
        }
    }

    /// Fills `target` with whole pages from the one at `offset` on, if they are in the page cache
    /// and intact. Only a blob's last page may be short.
    static func readIfCached(
        into target: UnsafeMutableRawBufferPointer, at offset: UInt64, salt: UInt64,
        in file: any File
    ) -> Bool {
        let count = Int(BlobFormat.pages(UInt64(target.count)))
        return withUnsafeTemporaryAllocation(of: UInt64.self, capacity: count) { checksums in
            var parts: [UnsafeMutableRawBufferPointer] = []
            parts.reserveCapacity(2 * count)
            for index in 0..<count {
                let page = target[(index * BlobFormat.pageBytes)...].prefix(BlobFormat.pageBytes)
                parts.append(.init(rebasing: page))
                parts.append(.init(checksums.extracting(index...index)))
            }
            guard file.readIfCached(into: parts, at: offset) else { return false }
            return (0..<count).allSatisfy { index in
                let place = offset + UInt64(index * stepBytes)
                return UInt64(littleEndian: checksums[index])
                    == BlobFormat.pageChecksum(.init(parts[2 * index]), salt: salt, offset: place)
            }
        }
    }

    /// Appends the pages of `bytes`, the first at `offset`, with their checksums.
    static func append(
        _ bytes: ArraySlice<UInt8>, salt: UInt64, offset: UInt64, to target: inout [UInt8]
    ) {
        bytes.withUnsafeBytes { raw in
            var start = 0
            var place = offset
            while start < raw.count {
                let end = min(start + BlobFormat.pageBytes, raw.count)
                let page = UnsafeRawBufferPointer(rebasing: raw[start..<end])
                target.append(contentsOf: page)
                let checksum = BlobFormat.pageChecksum(page, salt: salt, offset: place)
                withUnsafeBytes(of: checksum.littleEndian) { target.append(contentsOf: $0) }
                place += UInt64(page.count + BlobFormat.checksumBytes)
                start = end
            }
        }
    }
}
