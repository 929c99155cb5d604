extension [Double] {
    /// The middle value, or the mean of the middle two; 0 of no values.
    var median: Double {
        let sorted = sorted()
        return isEmpty ? 0 : (sorted[(count - 1) / 2] + sorted[count / 2]) / 2
    }

    /// The nearest rank among sorted values, for a share above 0 and up to 1; 0 of no values.
    func percentile(_ share: Double) -> Double {
        isEmpty ? 0 : self[Int((Double(count) * share).rounded(.up)) - 1]
    }
}

extension Array {
    /// The first index for whose element `holds`, which is false up to some index.
    @inline(__always)
    func partitioningIndex(_ holds: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if holds(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension Sequence where Element: Hashable {
    /// Each element once, in the order of first appearance.
    var distinct: [Element] {
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}
