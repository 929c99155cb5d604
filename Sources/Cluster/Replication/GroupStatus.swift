package import RaftCore

/// One group at a glance.
package struct GroupStatus: Equatable, Sendable {
    /// Its placement here.
    package let replica: ReplicaID
    /// What it is.
    package let role: Role
    /// Its term.
    package let term: Term
    /// Its known leader.
    package let leader: ReplicaID?
    /// Decided up to here.
    package let commitIndex: LogIndex
    /// Applied up to here.
    package let appliedIndex: LogIndex
    /// On disk up to here.
    package let durableIndex: LogIndex
    /// The last entry.
    package let lastIndex: LogIndex
    /// The log starts above here.
    package let baseIndex: LogIndex
    /// Who is in the group.
    package let configuration: Configuration
}
