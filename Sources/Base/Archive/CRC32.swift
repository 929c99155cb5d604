import CZlib

/// The checksum of ZIP entries.
struct CRC32: Sendable {
    private(set) var value: UInt32 = 0

    mutating func add(_ bytes: [UInt8]) {
        // zlib takes a null pointer for "start again".
        if bytes.isEmpty { return }
        value = UInt32(truncatingIfNeeded: crc32_z(uLong(value), bytes, bytes.count))
    }
}
