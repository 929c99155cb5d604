/// What the world does to a cluster. A run draws which of these it does at all, and how often.
package enum FaultKind: Int, Sendable, CaseIterable {
    case kill, powerCut, powerCutAll, powerCutInside, gracefulStop, pause
    case isolate, split, oneWay, mask, clog, slowLink, reset
    case clockJump, clockDrift
    case diskStall, diskSlow, syncFails, writeFails, readFails, diskFull
    case bitFlip, wipe
    case clientReset
    case mapChange
    case zoneLoss, voterChange
    case relayTrouble
    case shardLoss

    /// Those that come with zones, relays or remote shards are not left to chance.
    static let drawable = allCases.filter {
        ![.zoneLoss, .voterChange, .relayTrouble, .shardLoss].contains($0)
    }

    /// Needs others to talk to.
    var needsPeers: Bool {
        switch self {
        case .isolate, .split, .oneWay, .mask, .clog, .slowLink, .reset, .bitFlip, .wipe,
            .mapChange:
            true
        default: false
        }
    }

    /// How often it comes when it comes at all, against the others.
    var weight: UInt64 {
        switch self {
        case .kill, .powerCut, .isolate, .mask, .pause, .zoneLoss, .relayTrouble: 4
        case .powerCutAll, .wipe, .bitFlip: 1
        default: 2
        }
    }
}
