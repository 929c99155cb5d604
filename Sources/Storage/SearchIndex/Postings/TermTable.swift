internal import Bytes

/// Numbers for words, in the order they come: an open-addressing table over one arena of bytes.
struct TermTable {
    private var arena: [UInt8] = []
    private var starts: [UInt32] = [0]
    /// What nearly always tells a word from others, without a look into the arena.
    private var marks: [Mark] = []
    /// Term number + 1, or 0; the size is a power of two.
    private var slots: [UInt32]
    private let key: KeyedHash.Key = KeyedHash.key

    /// The length of a word, and two words of its bytes: all of them, up to 16.
    private struct Mark: Equatable {
        let first: UInt64
        let second: UInt64
        let count: Int

        @inline(__always)
        init(_ word: UnsafeRawBufferPointer) {
            count = word.count
            (first, second) =
                count <= 16
                ? KeyedHash.words(of: word) : (UInt64(truncatingIfNeeded: KeyedHash.of(word)), 0)
        }

        @inline(__always)
        func hash(_ key: KeyedHash.Key) -> Int { key.hash(first, second, seed: count) }
    }

    init() { slots = [UInt32](repeating: 0, count: 256) }

    var count: Int { marks.count }

    /// Bytes of memory in use.
    var memoryBytes: Int { arena.count + starts.count * 28 + slots.count * 4 }

    /// The number of a word; a new one when it was not there.
    @inline(__always)
    mutating func number(of word: UnsafeRawBufferPointer) -> UInt32 {
        let mark = Mark(word)
        let mask = slots.count &- 1
        var slot = mark.hash(key) & mask
        while case let taken = slots[slot], taken != 0 {
            let found = taken &- 1
            if marks[Int(found)] == mark, mark.count <= 16 || isEqual(found, word) { return found }
            slot = (slot &+ 1) & mask
        }
        return add(word, mark, at: slot)
    }

    @inline(never)
    private mutating func add(_ word: UnsafeRawBufferPointer, _ mark: Mark, at slot: Int) -> UInt32
    {
        let number = UInt32(marks.count)
        arena.append(atMost: word.count) { $0.write(raw: word) }
        starts.append(UInt32(arena.count))
        marks.append(mark)
        slots[slot] = number + 1
        if marks.count * 2 > slots.count { grow() }
        return number
    }

    @inline(never)
    private mutating func isEqual(_ number: UInt32, _ word: UnsafeRawBufferPointer) -> Bool {
        withBytes(number) { Bytewise.compare($0, word) == 0 }
    }

    private mutating func grow() {
        var larger = [UInt32](repeating: 0, count: slots.count * 2)
        let mask = larger.count - 1
        for (number, mark) in marks.enumerated() {
            var slot = mark.hash(key) & mask
            while larger[slot] != 0 { slot = (slot + 1) & mask }
            larger[slot] = UInt32(number) + 1
        }
        slots = larger
    }

    /// Forgets all words, and keeps the memory.
    mutating func removeAll() {
        arena.removeAll(keepingCapacity: true)
        starts.removeLast(marks.count)
        marks.removeAll(keepingCapacity: true)
        slots.withUnsafeMutableBufferPointer { $0.update(repeating: 0) }
    }

    /// Gives the bytes of a word to `body`.
    @inline(__always)
    func withBytes<Value>(_ number: UInt32, _ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        let range = Int(starts[Int(number)])..<Int(starts[Int(number) + 1])
        return arena.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[range])) }
    }

    /// All numbers in the order of their words' bytes.
    func sorted() -> [UInt32] {
        arena.withUnsafeBytes { bytes in
            func word(_ number: UInt32) -> UnsafeRawBufferPointer {
                UnsafeRawBufferPointer(
                    rebasing: bytes[
                        Int(starts[Int(number)])..<Int(starts[Int(number) + 1])])
            }
            // The first eight bytes, as a number, decide nearly all comparisons.
            var heads = (0..<UInt32(marks.count)).map { number in
                let start = word(number).prefix(8)
                let head = start.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
                return (head: head << (64 - 8 * start.count), number: number)
            }
            heads.sort {
                $0.head != $1.head
                    ? $0.head < $1.head : Bytewise.compare(word($0.number), word($1.number)) < 0
            }
            return heads.map(\.number)
        }
    }
}
