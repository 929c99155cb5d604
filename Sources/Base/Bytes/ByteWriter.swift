/// An append-only builder of bytes: fixed-width integers are little endian, lengths are varints.
///
/// The one way to lay out bytes for disk or peers; ``ByteReader`` is its other half. Ordered keys
/// (big endian) are in ``OrderedKey``.
@usableFromInline
package struct ByteWriter: Sendable {
    /// glibc keeps freed buffers of up to 32 MiB for the thread that made them, so each thread that
    /// a large batch passes would hold several copies of it for good. Larger buffers it always maps
    /// and unmaps. So from this size on a writer asks for that many addresses, of which only the
    /// written pages take memory.
    private static let largeBytes: Int = 2 << 20
    private static let mappedBytes: Int = 32 << 20

    @usableFromInline var storage: [UInt8]

    /// An empty writer with room for `capacity` bytes.
    package init(capacity: Int = 64) {
        let bytes = capacity < Self.largeBytes ? capacity : max(capacity, Self.mappedBytes)
        // The initializer with a capacity would run unspecialized, at three times the cost.
        storage = []
        if bytes > 0 { storage.reserveCapacity(bytes) }
    }

    /// Everything written so far.
    @inlinable package var bytes: [UInt8] { storage }

    /// Bytes written so far.
    @inlinable package var count: Int { storage.count }

    /// Forgets the content, keeps the capacity.
    package mutating func removeAll() {
        storage.removeAll(keepingCapacity: true)
    }

    /// Appends `count` bytes, all of which `fill` must set. It costs a third of appending a
    /// sequence to an array, so all wider writes come here.
    @inlinable @inline(__always)
    package mutating func write(count: Int, _ fill: (inout MutableRawSpan) -> Void) {
        append(count: count) { room in
            var span = room.mutableBytes
            fill(&span)
        }
    }

    @inlinable @inline(__always)
    mutating func append(count: Int, _ fill: (UnsafeMutableRawBufferPointer) -> Void) {
        storage.append(addingCapacity: count) { span in
            span.withUnsafeMutableBufferPointer { room, filled in
                fill(UnsafeMutableRawBufferPointer(start: room.baseAddress, count: count))
                filled = count
            }
        }
    }

    /// Appends the fields that `fill` writes, which may take up to `count` bytes.
    @inlinable @inline(__always)
    package mutating func write(atMost count: Int, _ fill: (inout ByteRoom) -> Void) {
        storage.append(addingCapacity: count) { span in
            span.withUnsafeMutableBufferPointer { memory, filled in
                var room = ByteRoom(
                    UnsafeMutableRawBufferPointer(start: memory.baseAddress, count: count))
                fill(&room)
                filled = room.count
            }
        }
    }

    /// Appends one byte.
    @inlinable package mutating func write(_ value: UInt8) {
        storage.append(value)
    }

    /// Appends a fixed-width integer, little endian.
    @specialized(where Value == UInt64)
    @specialized(where Value == UInt32)
    @specialized(where Value == UInt16)
    package mutating func write<Value: FixedWidthInteger & BitwiseCopyable>(fixed value: Value) {
        write(atMost: MemoryLayout<Value>.size) { $0.write(fixed: value) }
    }

    /// Appends two words, each big endian.
    package mutating func write(high: UInt64, low: UInt64) {
        write(atMost: 16) { $0.write(high: high, low: low) }
    }

    /// Appends an unsigned LEB128 varint of 1…10 bytes.
    package mutating func write(varint value: UInt64) {
        if value < 0x80 { return storage.append(UInt8(value)) }
        write(atMost: ByteRoom.bytes(varint: value)) { $0.write(varint: value) }
    }

    /// Appends bytes as they are.
    package mutating func write(raw source: some Sequence<UInt8>) {
        storage.append(contentsOf: source)
    }

    /// Appends bytes as they are.
    package mutating func write(raw source: [UInt8]) {
        source.withUnsafeBytes { write(raw: $0) }
    }

    /// Appends bytes as they are.
    package mutating func write(raw source: UnsafeRawBufferPointer) {
        write(atMost: source.count) { $0.write(raw: source) }
    }

    /// Appends a varint length, then the bytes.
    package mutating func write(prefixed source: some Collection<UInt8>) {
        write(varint: UInt64(source.count))
        storage.append(contentsOf: source)
    }

    /// Appends a varint length, then the bytes.
    package mutating func write(prefixed source: [UInt8]) {
        source.withUnsafeBytes { write(prefixed: $0) }
    }

    /// Appends a varint length, then the bytes.
    package mutating func write(prefixed source: UnsafeRawBufferPointer) {
        write(atMost: ByteRoom.bytes(prefixed: source.count)) { $0.write(prefixed: source) }
    }

    /// Appends bytes as they are.
    package mutating func write(raw source: Span<UInt8>) {
        source.withUnsafeBytes { write(raw: $0) }
    }

    /// Appends a varint length, then the bytes.
    package mutating func write(prefixed source: Span<UInt8>) {
        source.withUnsafeBytes { write(prefixed: $0) }
    }

    /// Appends a varint length, then the text as UTF-8.
    package mutating func write(text: String) {
        var copy = text
        copy.withUTF8 { write(prefixed: UnsafeRawBufferPointer($0)) }
    }

    /// Puts a varint length before what was written from `start` on.
    package mutating func prefixLength(from start: Int) {
        precondition((0...count).contains(start), "the start lies in what was written")
        let length = count - start
        let lengthBytes = ByteRoom.bytes(varint: UInt64(length))
        for _ in 0..<lengthBytes { storage.append(0) }
        storage.withUnsafeMutableBytes { all in
            let part = UnsafeMutableRawBufferPointer(rebasing: all[start...])
            UnsafeMutableRawBufferPointer(rebasing: part[lengthBytes...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: part[..<length]))
            var room = ByteRoom(part)
            room.write(varint: UInt64(length))
        }
    }
}
