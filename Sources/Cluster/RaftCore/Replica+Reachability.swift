extension Replica {
    /// Notes that the way to the leader is gone, which the driver saw before the election timer
    /// could: the process ended, or the connection broke. The replica no longer vouches for the
    /// leader, and campaigns within a few ticks unless it hears from it again. Pre-vote keeps this
    /// harmless where only the own connection broke: the others still hear the leader, and refuse.
    ///
    /// All followers see the end of a process at once, so they take turns, two ticks apart: a split
    /// vote would cost a whole timeout. The term decides who begins.
    package mutating func noteLeaderUnreachable() {
        guard role == .follower, leader != nil, leader != id else { return }
        ticksSinceLeaderHeard = max(ticksSinceLeaderHeard, options.electionTicks)
        let heirs = configuration.members.filter { $0 != leader && configuration.isVoter($0) }
        guard let place = heirs.firstIndex(of: id) else { return }
        let turn = (place + Int(term % Term(heirs.count))) % heirs.count
        electionElapsed = max(electionElapsed, options.electionTicks)
        electionTimeout = electionElapsed + 1 + 2 * turn
    }
}
