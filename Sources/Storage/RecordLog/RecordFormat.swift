import Bytes

/// The framing of records, shared by log segments and by files that grow record by record.
///
/// The id of the file and the offset seed both sums, so a record does not parse at another offset
/// or in another file. That makes it safe to reuse a file without wiping it. The header has a check
/// of its own, which makes it cheap to look for records at every offset.
///
/// The first place that does not parse ends the file, unless a later record has a mark beyond it:
/// the place had been durable then, and is corrupt. A mark must only be written after the sync that
/// makes it true.
///
/// Layout: docs/formats/record-log.md.
package enum RecordFormat {
    /// Bytes in front of a payload.
    package static let headerBytes = 24
    /// Records begin at multiples of this.
    package static let alignment = 8
    /// The longest payload.
    package static let payloadBytesMax = 16 << 20
    /// The highest type that owners may use.
    package static let ownerTypeMax: UInt8 = 239
    /// Types of this target.
    package static let releaseType: UInt8 = 253
    /// A record that only carries a mark.
    package static let markType: UInt8 = 254
    /// The first record of a log segment.
    package static let segmentHeaderType: UInt8 = 255

    /// The segment below which a record releases the log, if it is such a record.
    package static func releasedFloor(type: UInt8, _ payload: UnsafeRawBufferPointer) -> UInt64? {
        guard type == releaseType, payload.count == 8 else { return nil }
        return UInt64(littleEndian: payload.loadUnaligned(as: UInt64.self))
    }

    /// Bytes that a record with a payload of `count` bytes takes.
    package static func size(payload count: Int) -> Int {
        (headerBytes + count + alignment - 1) & ~(alignment - 1)
    }

    /// Appends a record to `target`, as it must stand at `offset` of file `id`.
    ///
    /// - Precondition: the payload is within bounds and the type is not 0.
    package static func append(
        type: UInt8, payload: UnsafeRawBufferPointer, mark: UInt64, id: UInt64, offset: UInt64,
        to target: inout [UInt8]
    ) {
        precondition(payload.count <= payloadBytesMax, "a record of at most 16 MiB")
        precondition(type != 0, "type 0 is never valid")
        precondition(offset % UInt64(alignment) == 0, "records are aligned")
        let seed = Checksum.seed(file: id, offset: offset)
        let front = UInt64(payload.count) | UInt64(type) &<< 32
        let check = check(front: front, mark: mark, seed: seed)
        let fields = (
            (front | UInt64(check) &<< 48).littleEndian, mark.littleEndian
        )
        let inner = Checksum.xxh3(payload, seed: seed)
        let checksum = withUnsafeBytes(of: fields) { Checksum.xxh3($0, seed: inner) }
        withUnsafeBytes(of: fields) { target.append(contentsOf: $0) }
        withUnsafeBytes(of: checksum.littleEndian) { target.append(contentsOf: $0) }
        target.append(contentsOf: payload)
        let padding = size(payload: payload.count) - headerBytes - payload.count
        for _ in 0..<padding { target.append(0) }
    }

    /// The check of a header; `front` is its first six bytes as an integer.
    @inline(__always)
    static func check(front: UInt64, mark: UInt64, seed: UInt64) -> UInt16 {
        UInt16(truncatingIfNeeded: SplitMix64.mix(seed ^ front ^ SplitMix64.mix(mark)) &>> 48)
    }
}

/// The fields in front of a payload, not yet believed.
struct RecordHeader {
    let length: Int
    let type: UInt8
    let flags: UInt8
    let check: UInt16
    let mark: UInt64
    let checksum: UInt64

    /// Reads the fields of at least 24 bytes.
    init(_ bytes: UnsafeRawBufferPointer) {
        let front = UInt64(littleEndian: bytes.loadUnaligned(as: UInt64.self))
        length = Int(truncatingIfNeeded: front & 0xFFFF_FFFF)
        type = UInt8(truncatingIfNeeded: front &>> 32)
        flags = UInt8(truncatingIfNeeded: front &>> 40)
        check = UInt16(truncatingIfNeeded: front &>> 48)
        mark = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
        checksum = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt64.self))
    }

    /// True when the fields can be those of a record at the place of `seed`.
    func isPlausible(seed: UInt64) -> Bool {
        guard type != 0, length <= RecordFormat.payloadBytesMax else { return false }
        let front = UInt64(length) | UInt64(type) &<< 32 | UInt64(flags) &<< 40
        return check == RecordFormat.check(front: front, mark: mark, seed: seed)
    }
}
