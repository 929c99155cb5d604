package import ChatModel

/// The bytes of all files by slot, in a Fenwick tree: a change and a sum take 14 steps each.
package struct FileSizes: Sendable {
    private var sums = [Int64](repeating: 0, count: Slot.count + 1)

    /// Adds a file, or takes a deleted one away.
    mutating func note(_ record: BlobRecord, isDeleted: Bool = false) {
        let bytes = Int64(clamping: record.size)
        var index = Int(record.blob.slot.rawValue) + 1
        while index < sums.count {
            sums[index] &+= isDeleted ? -bytes : bytes
            index += index & -index
        }
    }

    /// The bytes in some slots.
    package func bytes(in slots: ClosedRange<Slot>) -> UInt64 {
        UInt64(
            clamping: sum(below: Int(slots.upperBound.rawValue) + 1)
                &- sum(below: Int(slots.lowerBound.rawValue)))
    }

    private func sum(below end: Int) -> Int64 {
        var (index, sum): (Int, Int64) = (end, 0)
        while index > 0 { (sum, index) = (sum &+ sums[index], index & (index - 1)) }
        return sum
    }
}
