import Bytes
import LSMTree

/// The rows that one batch writes: each key once, with its last value, in the order in which the
/// keys were first written.
///
/// Keys and values lie in one buffer, and an open-addressing table finds them by their hash. So a
/// row costs no allocation, and the next batch uses the same memory again.
struct WriteBuffer {
    /// One key and what becomes of it.
    struct Write {
        let keyspace: Keyspace
        fileprivate let hash: Int
        fileprivate let key: Range<Int>
        /// Nil deletes.
        fileprivate var value: Range<Int>?
    }

    /// A buffer that has grown beyond this is not kept for the next batch.
    private static let keptBytesMax: Int = 32 << 10

    private(set) var writes: [Write] = []
    private var buffer: ByteWriter = ByteWriter(capacity: 0)
    /// The number of a write plus one, or 0. Its size is a power of two, and it is half empty.
    private var slots: [Int32] = []

    /// Forgets all writes, and makes room for about `count`.
    mutating func reset(expecting count: Int) {
        writes.removeAll(keepingCapacity: true)
        writes.reserveCapacity(count)
        if count * 128 > Self.keptBytesMax {
            buffer = ByteWriter(capacity: count * 160)
        } else {
            buffer.removeAll()
        }
        resize(toHold: count)
    }

    /// Lets go of the memory of a large batch.
    mutating func trim() {
        if buffer.bytes.capacity > Self.keptBytesMax { self = WriteBuffer() }
    }

    /// The number of a key's write.
    func find(_ keyspace: Keyspace, _ key: Span<UInt8>) -> Int? {
        if writes.isEmpty { return nil }
        let found = slots[slot(keyspace, key, hash: Self.hash(keyspace, key))]
        return found == 0 ? nil : Int(found) - 1
    }

    func key(at index: Int) -> [UInt8] { [UInt8](buffer.bytes[writes[index].key]) }

    func value(at index: Int) -> [UInt8]? { writes[index].value.map { [UInt8](buffer.bytes[$0]) } }

    /// Sets a key to what `write` appends.
    @inline(__always)
    mutating func put(_ keyspace: Keyspace, _ key: Span<UInt8>, write: (inout ByteWriter) -> Void) {
        let start = buffer.count
        write(&buffer)
        set(keyspace, key, start..<buffer.count)
    }

    mutating func delete(_ keyspace: Keyspace, _ key: Span<UInt8>) { set(keyspace, key, nil) }

    /// Everything written, as one batch.
    func batch() -> WriteBatch {
        var batch = WriteBatch(capacity: buffer.count + 8 * writes.count)
        let all = buffer.bytes
        for write in writes {
            let key = all.span.extracting(write.key)
            if let value = write.value {
                batch.put(write.keyspace, key: key, value: all.span.extracting(value))
            } else {
                batch.delete(write.keyspace, key: key)
            }
        }
        return batch
    }

    private mutating func set(_ keyspace: Keyspace, _ key: Span<UInt8>, _ value: Range<Int>?) {
        if 2 * writes.count >= slots.count { resize(toHold: 2 * writes.count) }
        let hash = Self.hash(keyspace, key)
        let slot = slot(keyspace, key, hash: hash)
        guard slots[slot] == 0 else { return writes[Int(slots[slot]) - 1].value = value }
        let start = buffer.count
        key.withUnsafeBytes { key in buffer.write(atMost: key.count) { $0.write(raw: key) } }
        writes.append(
            Write(keyspace: keyspace, hash: hash, key: start..<buffer.count, value: value))
        slots[slot] = Int32(writes.count)
    }

    /// The slot that has a key, or the empty one where it belongs.
    private func slot(_ keyspace: Keyspace, _ key: Span<UInt8>, hash: Int) -> Int {
        var slot = hash & (slots.count - 1)
        while slots[slot] != 0 {
            let write = writes[Int(slots[slot]) - 1]
            if write.hash == hash, write.keyspace == keyspace, holds(key, at: write.key) { break }
            slot = (slot + 1) & (slots.count - 1)
        }
        return slot
    }

    private func holds(_ key: Span<UInt8>, at range: Range<Int>) -> Bool {
        let all = buffer.bytes
        return all.span.extracting(range).equals(key)
    }

    private mutating func resize(toHold count: Int) {
        let size = 4 << (Int.bitWidth - max(count, 4).leadingZeroBitCount - 1)
        slots.removeAll(keepingCapacity: true)
        slots.append(contentsOf: repeatElement(0, count: size))
        for (index, write) in writes.enumerated() {
            var slot = write.hash & (size - 1)
            while slots[slot] != 0 { slot = (slot + 1) & (size - 1) }
            slots[slot] = Int32(index + 1)
        }
    }

    private static func hash(_ keyspace: Keyspace, _ key: Span<UInt8>) -> Int {
        key.withUnsafeBytes { KeyedHash.of($0, seed: Int(keyspace.rawValue) << 32) }
    }
}
