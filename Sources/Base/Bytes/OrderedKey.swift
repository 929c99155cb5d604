/// Builds keys whose byte order is the order of their parts: integers big endian, text last.
@usableFromInline
package struct OrderedKey: Sendable {
    private var writer: ByteWriter

    /// An empty key with room for `capacity` bytes.
    package init(capacity: Int = 40) { writer = ByteWriter(capacity: capacity) }

    /// The key so far.
    package var bytes: [UInt8] { writer.bytes }

    /// Appends an unsigned integer, big endian.
    @specialized(where Value == UInt64)
    @specialized(where Value == UInt16)
    @specialized(where Value == UInt8)
    package mutating func append<Value: FixedWidthInteger & UnsignedInteger & BitwiseCopyable>(
        _ value: Value
    ) {
        writer.append(count: MemoryLayout<Value>.size) {
            $0.storeBytes(of: value.bigEndian, as: Value.self)
        }
    }

    /// Appends a number of 128 bits.
    package mutating func append(high: UInt64, low: UInt64) { writer.write(high: high, low: low) }

    /// Appends bytes as they are; only one part of variable length may stand in a key, last.
    package mutating func append(raw: some Sequence<UInt8>) { writer.write(raw: raw) }

    /// The same for an array, which is quicker.
    package mutating func append(raw: [UInt8]) { writer.write(raw: raw) }

    /// The smallest key above every key that starts with `prefix`, or nil when there is none.
    package static func successor(ofPrefix prefix: [UInt8]) -> [UInt8]? {
        var key = prefix
        while let last = key.last {
            key.removeLast()
            if last < 0xFF {
                key.append(last + 1)
                return key
            }
        }
        return nil
    }

    /// Reads a big-endian integer at `offset` of a key; nil when it does not lie inside.
    package static func integer<Value: FixedWidthInteger & UnsignedInteger>(
        _ type: Value.Type, in key: UnsafeRawBufferPointer, at offset: Int
    ) -> Value? {
        guard offset >= 0, offset <= key.count - MemoryLayout<Value>.size else { return nil }
        return Value(bigEndian: key.loadUnaligned(fromByteOffset: offset, as: Value.self))
    }

    /// Compares keys as memcmp does, the shorter first when one starts with the other.
    @inline(__always)
    package static func less(
        _ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer
    ) -> Bool {
        compare(left, right) < 0
    }

    /// Below, at or above zero as `left` sorts before, with or after `right`.
    @inlinable @inline(__always)
    package static func compare(
        _ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer
    ) -> Int {
        let shared = min(left.count, right.count)
        var index = 0
        while index &+ 8 <= shared {
            let a = left.loadUnaligned(fromByteOffset: index, as: UInt64.self)
            let b = right.loadUnaligned(fromByteOffset: index, as: UInt64.self)
            if a != b { return a.bigEndian < b.bigEndian ? -1 : 1 }
            index &+= 8
        }
        while index < shared {
            let a = left[index]
            let b = right[index]
            if a != b { return a < b ? -1 : 1 }
            index &+= 1
        }
        return left.count &- right.count
    }
}
