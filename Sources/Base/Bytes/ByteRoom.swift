/// Room at the end of a ``ByteWriter``, which takes several fields for the price of one.
///
/// Each write to the writer itself is a call that checks whether its array is shared and must grow,
/// and that costs many times as much as the bytes of a number. A room is reserved once, and its
/// writes are inlined. Writing beyond it traps in every build.
@usableFromInline
package struct ByteRoom: ~Copyable {
    /// The length of the longest varint.
    @inlinable package static var varintBytesMax: Int { 10 }

    @usableFromInline let memory: UnsafeMutableRawBufferPointer
    /// Bytes written so far.
    @usableFromInline var count: Int

    @inlinable @inline(__always)
    init(_ memory: UnsafeMutableRawBufferPointer) {
        self.memory = memory
        count = 0
    }

    /// The length of a number's varint.
    @inlinable @inline(__always)
    package static func bytes(varint value: UInt64) -> Int {
        (70 &- (value | 1).leadingZeroBitCount) / 7
    }

    /// What `count` bytes take together with their length.
    @inlinable @inline(__always)
    package static func bytes(prefixed count: Int) -> Int { bytes(varint: UInt64(count)) + count }

    /// Appends one byte.
    @inlinable @inline(__always)
    package mutating func write(_ value: UInt8) { write(fixed: value) }

    /// Appends a fixed-width integer, little endian.
    @inlinable @inline(__always)
    package mutating func write<Value: FixedWidthInteger & BitwiseCopyable>(fixed value: Value) {
        take(MemoryLayout<Value>.size).storeBytes(of: value.littleEndian, as: Value.self)
    }

    /// Appends two words, each big endian.
    @inlinable @inline(__always)
    package mutating func write(high: UInt64, low: UInt64) {
        write(fixed: high.byteSwapped)
        write(fixed: low.byteSwapped)
    }

    /// Appends an unsigned LEB128 varint.
    @inlinable @inline(__always)
    package mutating func write(varint value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            write(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest &>>= 7
        }
        write(UInt8(truncatingIfNeeded: rest))
    }

    /// Appends bytes as they are.
    @inlinable @inline(__always)
    package mutating func write(raw source: UnsafeRawBufferPointer) {
        guard let start = source.baseAddress, source.count > 0 else { return }
        take(source.count).copyMemory(from: start, byteCount: source.count)
    }

    /// Appends a varint length, then the bytes.
    @inlinable @inline(__always)
    package mutating func write(prefixed source: UnsafeRawBufferPointer) {
        write(varint: UInt64(source.count))
        write(raw: source)
    }

    @inlinable @inline(__always)
    mutating func take(_ bytes: Int) -> UnsafeMutableRawPointer {
        precondition(bytes <= memory.count &- count, "fields fit into the room reserved for them")
        defer { count &+= bytes }
        return memory.baseAddress.unsafelyUnwrapped + count
    }
}
