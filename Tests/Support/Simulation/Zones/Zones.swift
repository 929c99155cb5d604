import ChatModel
import ChatNode
import RaftCore
import Replication
import ShardStore

/// Where the nodes of a run stand: in three zones by turns, and with five or eight nodes, the last
/// far away as a standby.
// Confined to the thread that steps the scheduler.
final class Zones: @unchecked Sendable {
    private unowned let world: SimulatedWorld
    private var voters: [GroupID: [NodeNumber]] = [:]
    let delayMs: UInt64

    init(world: SimulatedWorld, delayMs: UInt64) {
        self.world = world
        self.delayMs = delayMs
        for from in world.network.numbers {
            for to in world.network.numbers where site(of: from).zone != site(of: to).zone {
                let ms = site(of: from).region == site(of: to).region ? delayMs : 80
                world.network.setDistance(
                    from: from, to: to, nanoseconds: ms * UInt64(1_000_000 + world.draw(250_000)))
            }
        }
    }

    func site(of node: NodeNumber) -> Site {
        node == world.options.nodes && node % 3 == 2
            ? Site(region: "far", zone: "far", isStandby: true)
            : Site(region: "near", zone: "zone-\(node % 3)")
    }

    func members(inZoneOf node: NodeNumber) -> [SimulatedMember] {
        world.members.filter { site(of: $0.number).zone == site(of: node).zone }
    }

    func pickZone() -> [SimulatedMember] { members(inZoneOf: NodeNumber(1 + world.draw(3))) }

    /// At no moment does one zone hold half of a shard's votes.
    func check(_ configuration: Configuration, of shard: GroupID) {
        let nodes = configuration.voters.map(ReplicaName.node(of:))
        let before = voters.updateValue(nodes, forKey: shard)
        if before == nodes { return }
        if before != nil { world.marks.reach(.votersChanged) }
        let zones = nodes.map { site(of: $0).zone }
        for lost in zones where zones.count(where: { $0 != lost }) <= zones.count / 2 {
            world.verdict.fail(.zones, "the voters \(nodes) of shard \(shard) depend on \(lost)")
        }
    }
}
