/// Room for bytes, which is filled from its start. An array checks its owner and its
/// capacity for each byte that is appended; here that is done once for all of them.
struct ReservedBytes {
    private let room: UnsafeMutableRawBufferPointer
    private(set) var count: Int = 0

    /// The most bytes of a varint below 2^35.
    static let varintBytesMax: Int = 5

    init(room: UnsafeMutableRawBufferPointer) { self.room = room }

    @inline(__always)
    mutating func write(_ byte: UInt8) {
        room[count] = byte
        count &+= 1
    }

    @inline(__always)
    mutating func write(varint value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            write(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest &>>= 7
        }
        write(UInt8(truncatingIfNeeded: rest))
    }

    @inline(__always)
    mutating func write(raw bytes: UnsafeRawBufferPointer) {
        UnsafeMutableRawBufferPointer(rebasing: room[count...]).copyMemory(from: bytes)
        count &+= bytes.count
    }

    @inline(__always)
    mutating func write(_ row: SIMD4<UInt32>) {
        room.storeBytes(of: row, toByteOffset: count, as: SIMD4<UInt32>.self)
        count &+= MemoryLayout<SIMD4<UInt32>>.size
    }
}

extension [UInt8] {
    /// Appends what `fill` writes, which must not be more than `count` bytes.
    @inline(__always)
    mutating func append(atMost count: Int, _ fill: (inout ReservedBytes) -> Void) {
        append(addingCapacity: count) { span in
            span.withUnsafeMutableBufferPointer { room, filled in
                var bytes = ReservedBytes(room: UnsafeMutableRawBufferPointer(room))
                fill(&bytes)
                precondition(bytes.count <= count, "the bytes fit into the room that was reserved")
                filled = bytes.count
            }
        }
    }
}
