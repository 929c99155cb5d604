package import RaftCore

/// The answer to ``Replicator/propose(group:payload:)``.
package enum ProposeResult: Equatable, Sendable {
    /// It is in the group's log here. When an entry with this index and *this term* comes out
    /// committed, it is decided; when one with another term does, it never will be.
    case accepted(index: LogIndex, term: Term)
    /// It is nowhere and never will be.
    case rejected(ProposeRejection)
}

/// Why a proposal was refused.
package enum ProposeRejection: Equatable, Sendable {
    /// No such group on this node.
    case unknownGroup
    /// Another replica leads, or nobody known; a group of one leads as soon as its first writes
    /// are stored.
    case notLeader(leader: ReplicaID?)
    /// The payload is larger than this many bytes.
    case tooLarge(limit: Int)
    /// Too many bytes wait to be committed or applied; try again later.
    case overloaded
    /// The leadership is being handed over.
    case transferring
    /// The log is dead; the node must stop.
    case stopped
}
