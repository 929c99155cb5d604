import WireProtocol

/// How the messages of `magpie-bench cost` arrive. A step begins when the last one is answered.
enum CostLoad: String, CaseIterable, Sendable {
    case lone, batch

    /// One message: who sends it, and into which of that person's groups.
    struct Turn: Hashable {
        let person: Int
        let group: Int
    }

    static let people = 12
    static let groupsPerPerson = 20
    /// So many frames fit into one read of a socket.
    private static let framesPerSocket = 4
    /// After so many steps, batches have visited every group.
    static let stepsForAllGroups = groupsPerPerson / framesPerSocket

    var messagesPerStep: Int { turns(of: 0).count }
    /// What a step takes by the server's clock: 1,000 lone messages a second, or 4,800 in batches.
    var stepMs: Int { self == .lone ? 1 : 10 }

    /// The messages of a step. No two of them go to the same group.
    func turns(of step: Int) -> [Turn] {
        if self == .lone {
            return [
                Turn(person: step % Self.people, group: step / Self.people % Self.groupsPerPerson)
            ]
        }
        let first = step % Self.stepsForAllGroups * Self.framesPerSocket
        return (0..<Self.people).flatMap { person in
            (first..<first + Self.framesPerSocket).map { Turn(person: person, group: $0) }
        }
    }
}

/// The encodings of the protocol, by the names that people know.
enum CostEncoding: String, CaseIterable, Sendable {
    case protobuf, json

    var wire: WireEncoding { self == .json ? .json : .binary }
}
