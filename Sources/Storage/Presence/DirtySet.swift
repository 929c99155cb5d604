/// A set of record numbers, one bit each. They are taken round robin, so that a record that keeps
/// coming back cannot starve another.
struct DirtySet {
    private var words: [UInt64] = []
    /// The number at which the round goes on.
    private var position = 0
    private(set) var count = 0

    func contains(_ number: UInt32) -> Bool {
        number / 64 < words.count && words[Int(number / 64)] & 1 << (number % 64) != 0
    }

    mutating func insert(_ number: UInt32) {
        if contains(number) { return }
        while words.count <= number / 64 { words.append(0) }
        words[Int(number / 64)] |= 1 << (number % 64)
        count += 1
    }

    mutating func takeNext() -> UInt32? {
        while count > 0 {
            if position / 64 == words.count { position = 0 }
            let rest = words[position / 64] >> (position % 64)
            if rest == 0 {
                position += 64 - position % 64
                continue
            }
            let number = position + rest.trailingZeroBitCount
            words[number / 64] &= ~(1 << (number % 64))
            count -= 1
            position = number + 1
            return UInt32(number)
        }
        return nil
    }
}
