import ChatModel

/// What a node has done about pushes of messages since its start.
package struct PushReport: Equatable, Sendable {
    /// Requests, by their ``PushOutcome``.
    package var taken = 0, gone = 0, refused = 0, unavailable = 0
    /// Pushes that wait or are under way.
    package var waiting = 0
    /// Pushes that were given up, for want of room or after the last try.
    package var dropped = 0

    mutating func count(_ outcome: PushOutcome) {
        switch outcome {
        case .taken: taken += 1
        case .gone: gone += 1
        case .refused: refused += 1
        case .unavailable: unavailable += 1
        }
    }
}
