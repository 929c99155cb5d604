/// What an operator changes of the ``PlacementPolicy``; nil keeps.
package struct PlacementChange: Equatable, Sendable {
    /// See ``PlacementPolicy/survive``.
    package var survive: PlacementPolicy.Survival?
    /// See ``PlacementPolicy/leaderRegion``.
    package var leaderRegion: String?
    /// See ``PlacementPolicy/roundTripMs``.
    package var roundTripMs: UInt64?
    /// See ``PlacementPolicy/gainPercent``.
    package var gainPercent: UInt64?
    /// See ``PlacementPolicy/sustainMs``.
    package var sustainMs: UInt64?
    /// See ``PlacementPolicy/cooldownMs``.
    package var cooldownMs: UInt64?
    /// See ``PlacementPolicy/warmupMs``.
    package var warmupMs: UInt64?
    /// See ``PlacementPolicy/isPaused``.
    package var isPaused: Bool?
    /// See ``PlacementPolicy/shardBytes``.
    package var shardBytes: UInt64?
    /// See ``PlacementPolicy/spreadsFiles``.
    package var spreadsFiles: Bool?
    /// See ``PlacementPolicy/hasLearners``. False spreads the files, too.
    package var hasLearners: Bool?
    /// See ``PlacementPolicy/moveBytesPerSecond``.
    package var moveBytesPerSecond: UInt64?
    /// See ``PlacementPolicy/replaceAfterMs``.
    package var replaceAfterMs: UInt64?
    /// See ``PlacementPolicy/busyPercent``.
    package var busyPercent: UInt64?
    /// Gives the leaders that an operator has chosen back to the planner.
    package var unpins = false

    package init() {}

    /// Changes the policy and the pins. The planner then chooses voters and leaders to match.
    package func apply(to layout: inout ShardLayout) {
        if let survive { layout.policy.survive = survive }
        if let leaderRegion { layout.policy.leaderRegion = leaderRegion }
        if let roundTripMs { layout.policy.roundTripMs = roundTripMs }
        if let gainPercent { layout.policy.gainPercent = gainPercent }
        if let busyPercent { layout.policy.busyPercent = busyPercent }
        if let sustainMs { layout.policy.sustainMs = sustainMs }
        if let cooldownMs { layout.policy.cooldownMs = cooldownMs }
        if let warmupMs { layout.policy.warmupMs = warmupMs }
        if let isPaused { layout.policy.isPaused = isPaused }
        if let shardBytes { layout.policy.shardBytes = shardBytes }
        if let hasLearners { layout.policy.hasLearners = hasLearners }
        if hasLearners == false { layout.policy.spreadsFiles = true }
        if let spreadsFiles { layout.policy.spreadsFiles = spreadsFiles }
        if let moveBytesPerSecond { layout.policy.moveBytesPerSecond = moveBytesPerSecond }
        if let replaceAfterMs { layout.policy.replaceAfterMs = replaceAfterMs }
        if spreadsFiles == false { layout.sets = [] }
        if unpins { layout.leaders = layout.leaders.map { ShardLayout.Leader(node: $0.node) } }
    }
}
