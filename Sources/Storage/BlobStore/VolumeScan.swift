import Bytes
import Platform

/// What the start found in one volume.
struct VolumeScan {
    /// Blobs in the order of their offsets.
    var blobs: [(hash: BlobHash, location: BlobLocation)] = []
    var corruption: [Corruption] = []
    var header: VolumeHeader?
    /// Where the records end.
    var end = BlobFormat.firstRecord
    /// Everything below is proved to be durable.
    var mark: UInt64 = 0
    /// The volume was never used: its creation was cut.
    var isStillborn = false
    /// The disk failed to give some bytes, so another scan may find more.
    var isUnreadable: Bool = false
    /// The length of the file.
    var size: UInt64 = 0

    /// Only the first place is reported, since bad sectors come in runs.
    mutating func note(unreadable error: DiskError, at offset: UInt64) {
        if isUnreadable { return }
        isUnreadable = true
        corruption.append(Corruption(error, at: offset))
    }
}

/// Reads the records of one volume, trusting nothing.
struct VolumeScanner {
    let file: any File
    let id: UInt64
    private let size: UInt64
    private var scan = VolumeScan()

    private static let searchBytes = 1 << 20
    /// The kernel reads, and fails to read, in pages of this size.
    private static let sectorBytes: UInt64 = 4_096
    /// A disk may take seconds for each bad sector, so one read gives up after so many.
    private static let badSectorsMax: Int = 16

    /// Scans the headers of `file`, and the pages of what no mark proves.
    static func scan(_ file: any File, id: UInt64) throws(DiskError) -> VolumeScan {
        var scanner = VolumeScanner(file: file, id: id, size: try file.size())
        try scanner.run()
        return scanner.scan
    }

    /// Gives zeros in the place of sectors that cannot be read.
    private mutating func read(_ count: Int, at offset: UInt64) throws(DiskError) -> [UInt8] {
        do {
            return try file.read(count, at: offset)
        } catch {
            guard error.isUnreadable else { throw error }
        }
        var bytes = [UInt8](repeating: 0, count: min(count, Int(clamping: size - offset)))
        var (start, badSectors) = (0, 0)
        while start < bytes.count, badSectors < Self.badSectorsMax {
            let place = offset + UInt64(start)
            let length = min(bytes.count - start, Int(Self.sectorBytes - place % Self.sectorBytes))
            do {
                let sector = try file.read(length, at: place)
                bytes.replaceSubrange(start..<start + sector.count, with: sector)
            } catch {
                guard error.isUnreadable else { throw error }
                scan.note(unreadable: error, at: place)
                badSectors += 1
            }
            start += length
        }
        return bytes
    }

    private mutating func run() throws(DiskError) {
        scan.size = size
        let front = try read(Int(BlobFormat.firstRecord), at: 0)
        guard let header = VolumeHeader.decode(front, id: id) else {
            if size <= BlobFormat.firstRecord, !scan.isUnreadable {
                scan.isStillborn = true
            } else {
                addCorruption(0, "a volume header", "other bytes")
            }
            return
        }
        scan.header = header
        switch header.kind {
        case .single: try readSingle(header)
        case .shared: try readShared(header)
        }
    }

    private mutating func readSingle(_ header: VolumeHeader) throws(DiskError) {
        let offset = BlobFormat.firstRecord
        guard let record = try record(at: offset, header.salt), record.kind == .blob else {
            addCorruption(offset, "the record of a single blob", "other bytes")
            return
        }
        add(record, offset)
        scan.mark = size
        scan.end = size
    }

    private mutating func readShared(_ header: VolumeHeader) throws(DiskError) {
        var offset = BlobFormat.firstRecord
        while true {
            if let record = try record(at: offset, header.salt) {
                if record.kind == .blob { add(record, offset) }
                scan.mark = max(scan.mark, record.mark)
                offset += BlobFormat.recordBytes(record.length)
                continue
            }
            guard let next = try nextRecord(behind: offset, header.salt) else { break }
            addCorruption(offset, "a record", "other bytes up to \(next)")
            offset = next
        }
        scan.end = offset
        try cutTornBlobs(header.salt)
    }

    /// A valid header at `offset` whose record lies inside the file.
    private mutating func record(at offset: UInt64, _ salt: UInt64) throws(DiskError)
        -> BlobRecordHeader?
    {
        guard offset <= size, size - offset >= UInt64(BlobFormat.headerBytes) else { return nil }
        let bytes = try read(BlobFormat.headerBytes, at: offset)
        guard bytes.count == BlobFormat.headerBytes,
            let record = bytes.withUnsafeBytes({
                BlobRecordHeader($0, salt: salt, offset: offset)
            }), BlobFormat.recordBytes(record.length) <= size - offset
        else { return nil }
        return record
    }

    /// The first valid record behind a hole, if some record there proves that the hole was durable,
    /// or if the proof may lie in a bad sector.
    private mutating func nextRecord(
        behind hole: UInt64, _ salt: UInt64
    ) throws(DiskError) -> UInt64? {
        var first: UInt64?
        var offset = hole + BlobFormat.alignment
        while offset < size {
            let bytes = try read(Self.searchBytes, at: offset)
            var index = 0
            while index + BlobFormat.headerBytes <= bytes.count {
                let place = offset + UInt64(index)
                let record = bytes.withUnsafeBytes { raw -> BlobRecordHeader? in
                    let magic = raw.loadUnaligned(fromByteOffset: index, as: UInt32.self)
                    guard UInt32(littleEndian: magic) == BlobFormat.recordMagic else { return nil }
                    let slice = raw[index..<(index + BlobFormat.headerBytes)]
                    return BlobRecordHeader(
                        UnsafeRawBufferPointer(rebasing: slice), salt: salt, offset: place)
                }
                if let record, BlobFormat.recordBytes(record.length) <= size - place {
                    if first == nil { first = place }
                    if record.mark > hole { return first }
                }
                index += Int(BlobFormat.alignment)
            }
            if bytes.count < Self.searchBytes { break }
            offset += UInt64(index)
        }
        return scan.isUnreadable ? first : nil
    }

    /// Headers may have reached the disk before their pages: behind the last mark, pages count.
    private mutating func cutTornBlobs(_ salt: UInt64) throws(DiskError) {
        for (index, blob) in scan.blobs.enumerated() {
            let location = blob.location
            if location.offset + BlobFormat.recordBytes(location.length) <= scan.mark { continue }
            if location.offset < scan.mark { continue }
            if try !isWhole(location, salt) {
                scan.blobs.removeSubrange(index...)
                scan.end = location.offset
                return
            }
        }
    }

    /// A page that cannot be read is not known to be torn.
    private mutating func isWhole(_ location: BlobLocation, _ salt: UInt64) throws(DiskError)
        -> Bool
    {
        for page in 0..<BlobFormat.pages(location.length) {
            do throws(BlobError) {
                _ = try VolumePage.read(page..<page + 1, of: location, salt: salt, in: file)
            } catch {
                guard let error = error.diskError else { return false }
                guard error.isUnreadable else { throw error }
                let offset = BlobFormat.pageOffset(record: location.offset, index: page)
                scan.note(unreadable: error, at: offset)
            }
        }
        return true
    }

    private mutating func add(_ record: BlobRecordHeader, _ offset: UInt64) {
        let location = BlobLocation(volume: id, offset: offset, length: record.length)
        scan.blobs.append((record.hash, location))
    }

    private mutating func addCorruption(_ offset: UInt64, _ expected: String, _ found: String) {
        if scan.corruption.last?.offset == offset { return }
        scan.corruption.append(
            Corruption(file: file.path, offset: offset, expected: expected, found: found))
    }
}
