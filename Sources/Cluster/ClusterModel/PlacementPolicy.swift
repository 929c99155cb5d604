package import Bytes

/// What the operator asks of the planner.
package struct PlacementPolicy: Equatable, Codable, PortableRecord {
    /// The loss after which a majority of the voters must be left.
    package enum Survival: String, CaseIterable, Codable, Sendable {
        /// A zone where the labels allow it, and otherwise as many nodes as possible.
        case auto
        case node, zone, region
    }

    /// The loss that the cluster must survive.
    package var survive = Survival.auto
    /// The region of all leaders; empty for any.
    package var leaderRegion = ""
    /// The longest round trip between two voters.
    package var roundTripMs: UInt64 = 0
    /// A leader moves only to a node that is then less busy by this share of its capacity.
    package var gainPercent: UInt64 = 10
    /// How long that gain must last first.
    package var sustainMs: UInt64 = 300_000
    /// How long a shard stays with a new leader.
    package var cooldownMs: UInt64 = 3_600_000
    /// How long a node's load means nothing after its start.
    package var warmupMs: UInt64 = 600_000
    /// Nothing moves for the sake of balance, and no shard splits by itself.
    package var isPaused = false
    /// A shard with more bytes of rows is split.
    package var shardBytes: UInt64 = 50_000_000_000
    /// Each data shard has a ``ReplicaSet``. Otherwise every node keeps every file.
    package var spreadsFiles = false
    /// Every node has every row. Otherwise a shard of conversations lives only where its files do.
    package var hasLearners = true
    /// How fast a node fetches the files that it lacks; 0: as its own setting says.
    package var moveBytesPerSecond: UInt64 = 0
    /// How long a node may be away before others take its place in its sets.
    package var replaceAfterMs: UInt64 = 1_800_000
    /// Without learners, a node gives shards away while its apply lane is at least this busy.
    package var busyPercent: UInt64 = 70

    package init() {}

    /// ``busyPercent`` as a share.
    package var busyRatio: Double { Double(busyPercent) / 100 }

    /// ``gainPercent`` as a share.
    package var gainRatio: Double { Double(gainPercent) / 100 }

    /// The rate of a node with this setting.
    package func moveRate(or own: UInt64) -> UInt64 {
        moveBytesPerSecond > 0 ? moveBytesPerSecond : own
    }

    /// What is wrong with a value, or nil.
    package var objection: String? {
        if roundTripMs > 400 {
            return "round trip: at most 400 ms; make nodes that are further away standbys"
        }
        if !hasLearners, !spreadsFiles {
            return "--learners off needs --replicas 3: give --learners on to keep all on every node"
        }
        if shardBytes < 1_000_000 { return "shard size: at least 1 MB" }
        if !(1...100).contains(busyPercent) { return "busy: 1 to 100 percent" }
        if !(1...100).contains(gainPercent) { return "gain: 1 to 100 percent" }
        guard
            [sustainMs, cooldownMs, warmupMs, replaceAfterMs].allSatisfy(
                (1_000...30 * 86_400_000).contains)
        else {
            return "sustain, cooldown, warmup and replace-after: between a second and 30 days"
        }
        return Site.objection(to: leaderRegion, as: "leader region")
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var survival = Survival.allCases.firstIndex(of: survive) ?? 0
        try coder.field("survive", &survival, as: .number(max: Survival.allCases.count - 1)) {
            Survival.allCases[$0].rawValue.asWord
        }
        survive = Survival.allCases[survival]
        try coder.field("leaderRegion", &leaderRegion, shown: \.asWord)
        try coder.field("roundTripMs", &roundTripMs)
        try coder.field("gainPercent", &gainPercent)
        try coder.field("sustainMs", &sustainMs)
        try coder.field("cooldownMs", &cooldownMs)
        try coder.field("warmupMs", &warmupMs)
        try coder.field("isPaused", &isPaused)
        try coder.field("shardBytes", &shardBytes)
        coder.show(["spreadsFiles": spreadsFiles, "hasLearners": hasLearners])
        var spread = !hasLearners ? 2 : spreadsFiles ? 1 : 0
        try coder.field(&spread, as: .number(max: 2))
        (spreadsFiles, hasLearners) = (spread > 0, spread < 2)
        try coder.field("moveBytesPerSecond", &moveBytesPerSecond)
        try coder.field("replaceAfterMs", &replaceAfterMs)
        try coder.field("busyPercent", &busyPercent)
        try coder.require(objection == nil, "placement policy")
    }
}
