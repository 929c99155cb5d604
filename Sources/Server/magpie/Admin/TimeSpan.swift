import ArgumentParser

/// A length of time as people type it: `12h`, `7d`, `2 weeks`, `1h30m`.
struct TimeSpan {
    private static let units: [(names: [Substring], seconds: UInt64)] = [
        (["s", "sec", "second", "seconds"], 1), (["m", "min", "minute", "minutes"], 60),
        (["h", "hour", "hours"], 3_600), (["d", "day", "days"], 86_400),
        (["w", "week", "weeks"], 7 * 86_400), (["mo", "month", "months"], 30 * 86_400),
        (["y", "year", "years"], 365 * 86_400),
    ]
    /// The server would take much more for a time since 1970.
    private static let secondsMax: UInt64 = 30 * 365 * 86_400

    let milliseconds: UInt64

    init(_ text: String) throws {
        var rest = text.lowercased()[...]
        var seconds: UInt64 = 0
        repeat {
            guard let part = rest.prefixMatch(of: /\s*([0-9]+)\s*([a-z]+)\s*/),
                let count = UInt32(part.1),
                let unit = Self.units.first(where: { $0.names.contains(part.2) })
            else { throw ValidationError("expected a length of time such as 30min, 12h, 7d or 2w") }
            seconds += UInt64(count) * unit.seconds
            rest = rest[part.range.upperBound...]
        } while !rest.isEmpty && seconds <= Self.secondsMax
        guard (1...Self.secondsMax).contains(seconds) else {
            throw ValidationError("expected between a second and 30 years")
        }
        milliseconds = seconds * 1_000
    }
}
