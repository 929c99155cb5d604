/// Finds the highest pace that passes a trial, in few trials: it takes steps of a factor of four
/// until it has a pass and a failure, and then halves the ratio between them.
struct PaceSearch {
    /// It ends when the failure is less than this factor above the pass.
    private static let precision: Double = 1.25

    let range: ClosedRange<Int>
    /// The highest pace that has passed, and the lowest that has failed.
    private(set) var passed: Int?
    private(set) var failed: Int?

    init(in range: ClosedRange<Int>) { self.range = range }

    mutating func note(_ pace: Int, hasPassed: Bool) {
        if hasPassed { passed = pace } else { failed = pace }
    }

    /// The pace to try after those that are noted; nil at the end.
    var next: Int? {
        switch (passed, failed) {
        case (let low?, nil): return low < range.upperBound ? min(4 * low, range.upperBound) : nil
        case (nil, let high?):
            return high > range.lowerBound ? max(high / 4, range.lowerBound) : nil
        case (let low?, let high?)
        where high > low + 1 && Double(high) > Self.precision * Double(low):
            return max(low + 1, Int(Double(low * high).squareRoot()))
        default: return nil
        }
    }
}
