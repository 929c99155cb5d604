import Foundation

/// True with `MAGPIE_LONG=1`: more seeds, every crash point.
package let isLong = ProcessInfo.processInfo.environment["MAGPIE_LONG"] == "1"

/// Test arguments that grow in the long run.
package enum Long {
    /// `count` seeds from `start` on, in the long run twenty times as many.
    package static func seeds(_ start: UInt64, _ count: UInt64) -> Range<UInt64> {
        start..<(start + (isLong ? count * 20 : count))
    }
}
