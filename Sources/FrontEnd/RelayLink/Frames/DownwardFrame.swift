package import ChatModel
package import FanOut
package import Session

/// What a node says to a relay. ``DownwardWriter`` and ``DownwardReader`` have its bytes.
///
/// Overview: docs/formats/between-nodes.md.
package enum DownwardFrame: Equatable, Sendable {
    /// The first frame: what the relay's sessions are to say and take in the node's name.
    case welcome(node: String, epoch: UInt64, Limits)
    /// The answer to the ``UpwardFrame`` with this number.
    case answer(to: UInt64, SessionAnswer)
    /// One copy of an event for all sockets that hear it.
    case event(EventBody, sockets: [UInt64])
    /// Events were dropped, for any of the sockets.
    case missed

    /// The counts among the limits that sessions go by, in the order of their bytes.
    static var counts: [WritableKeyPath<Limits, Int>] {
        [
            \.textBytes, \.members, \.mediaPerMessage, \.frameBytes, \.membersPerCall,
            \.mentionsPerMessage, \.nameBytes, \.changedMax, \.rateFactor, \.heartbeatSeconds,
        ]
    }

    /// About what it takes in a queue.
    var estimatedBytes: Int {
        switch self {
        case .answer(_, let answer): WireSize.of(answer)
        case .event(let body, let sockets): WireSize.of(body) + 8 * sockets.count
        case .welcome, .missed: 0
        }
    }
}
