/// The keys of which a tree has all rows. Of any other key it cannot say that there is no row, so a
/// read throws ``TreeError/notHeld(keyspace:key:)``.
package final class HeldRanges: Sendable {
    /// By the number of their keyspace, which spares each read a hash. The ranges of a keyspace
    /// ascend, and no two touch.
    private let ranges: [[KeyRange]]

    /// The ranges may overlap and come in any order. Nothing is held of a keyspace without any.
    package init(_ ranges: [Keyspace: [KeyRange]]) {
        let count = ranges.keys.max().map { Int($0.rawValue) + 1 } ?? 0
        self.ranges = (0..<count).map { Self.merged(ranges[Keyspace(rawValue: UInt8($0))] ?? []) }
    }

    /// Holds each range in those of the `keyspaces` in which it lies.
    package convenience init(_ ranges: [KeyRange], of keyspaces: [Keyspace]) {
        self.init(
            keyspaces.reduce(into: [:]) { held, keyspace in
                held[keyspace] = ranges.filter { $0.lies(in: keyspace) }
            })
    }

    /// Holds all keys of the `keyspaces` outside the gaps, and the `islands` within them.
    package convenience init(gaps: [KeyRange], islands: [KeyRange], of keyspaces: [Keyspace]) {
        self.init(
            keyspaces.reduce(into: [:]) { held, keyspace in
                let gaps = Self.merged(gaps.filter { $0.lies(in: keyspace) })
                let bounds = zip([[]] + gaps.map(\.upper), gaps.map(\.lower) + [[0xFF, 0xFF]])
                held[keyspace] =
                    bounds.map { KeyRange(lower: $0, upper: $1) }
                    + islands.filter { $0.lies(in: keyspace) }
            })
    }

    private static func merged(_ ranges: [KeyRange]) -> [KeyRange] {
        var merged: [KeyRange] = []
        for range in ranges.sorted(by: { KeyOrder.less($0.lower, $1.lower) })
        where KeyOrder.less(range.lower, range.upper) {
            guard let end = merged.last?.upper, !KeyOrder.less(end, range.lower) else {
                merged.append(range)
                continue
            }
            if KeyOrder.less(end, range.upper) { merged[merged.count - 1].upper = range.upper }
        }
        return merged
    }

    /// Throws unless a key is held.
    package func require(_ keyspace: Keyspace, _ key: UnsafeRawBufferPointer) throws(TreeError) {
        if end(around: key, in: keyspace) == nil {
            throw .notHeld(keyspace: keyspace.rawValue, key: [UInt8](key))
        }
    }

    /// Throws unless all of `lower ..< upper` is held, and names the first key that is not. Without
    /// an `upper`, the keys go beyond every range.
    package func require(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8]?
    ) throws(TreeError) {
        let firstMissing = lower.withUnsafeBytes { end(around: $0, in: keyspace) } ?? lower
        if let upper, !KeyOrder.less(firstMissing, upper) { return }
        throw .notHeld(keyspace: keyspace.rawValue, key: firstMissing)
    }

    /// The upper bound of the range that has a key, or nil.
    private func end(around key: UnsafeRawBufferPointer, in keyspace: Keyspace) -> [UInt8]? {
        guard Int(keyspace.rawValue) < ranges.count else { return nil }
        let ranges = ranges[Int(keyspace.rawValue)]
        var (low, high) = (0, ranges.count)
        while low < high {
            let middle = (low + high) / 2
            if KeyOrder.compare(ranges[middle].upper, key) <= 0 {
                low = middle + 1
            } else if KeyOrder.compare(ranges[middle].lower, key) > 0 {
                high = middle
            } else {
                return ranges[middle].upper
            }
        }
        return nil
    }
}
