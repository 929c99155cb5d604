import ChatModel
import ChatNode
import ClusterControl
import Routing
import Session
import ShardStore
import WireProtocol

extension SimulationRun {
    func setPlacement() {
        if world.options.spreadsFiles {
            var change = PlacementChange()
            (change.spreadsFiles, change.moveBytesPerSecond) = (true, 10_000)
            change.hasLearners = world.options.hasLearners
            // The replacement for a whole zone would have to stand in another.
            if world.zones == nil { change.replaceAfterMs = 20_000 }
            insist("spread the files", on: world.members[0]) { [change] in
                $0.placements.change(change, answer: $1)
            }
        }
        guard let zones = world.zones else { return }
        var change = PlacementChange()
        (change.survive, change.leaderRegion) = (.zone, "near")
        change.roundTripMs = zones.delayMs * 5 / 2
        insist("set the placement", on: world.members[0]) { [change] in
            $0.placements.change(change, answer: $1)
        }
    }

    /// A node with an empty disk and a slow line is to be its zone's only voter.
    func promoteEmptyNode() {
        guard !world.options.spreadsFiles, let zone = world.zones?.members(inZoneOf: 1) else {
            return
        }
        let (empty, witness) = (zone[0], world.members[1])
        func label(_ members: some Sequence<SimulatedMember>, isStandby: Bool) {
            for member in members {
                insist("label a node", on: witness) {
                    $0.membership.labelNode(
                        member.number, SiteChange(isStandby: isStandby), answer: $1)
                }
            }
        }
        label(world.members, isStandby: false)
        label([empty], isStandby: true)
        func votes() -> Bool {
            witness.node?.reports.shards().contains { $0.voters.contains(empty.number) } == true
        }
        guard settle(ms: 120_000, until: { !votes() && world.isWhole }) else {
            return world.verdict.fail(.liveness, "a standby keeps its vote")
        }
        empty.kill()
        world.replace(empty)
        empty.fileBytesPerSecond = 2_000
        // A leader that has not missed the node yet would give the vote to its former self.
        pass(ms: 15_000) { false }
        label([empty], isStandby: false)
        label(world.members.dropFirst(3), isStandby: true)
        world.restartLater(empty)
        guard settle(ms: 600_000, until: votes) else {
            return world.verdict.fail(.liveness, "a new voter never gets its vote")
        }
        guard let blob = world.files.lacking(on: empty, butOn: witness) else { return }
        world.verdict.fail(.zones, "node \(empty.number) votes, and lacks file \(blob)")
    }

    /// People are connected to one node while another restarts. Then every node is asked at once.
    func restartOwnerOfPresence() {
        let home = world.members[0]
        guard let restarted = world.pick(Array(world.members.dropFirst())) else { return }
        let people = (0..<3).compactMap { _ in newcomer("present", on: home) }
        let sockets = people.compactMap { PlainSocket(to: home, token: $0.token) { _ in } }
        pass(ms: 10_000) { false }
        world.killAndRestart(restarted)
        guard pass(ms: 120_000, until: { restarted.isServing }) else {
            return world.verdict.fail(.liveness, "node \(restarted.number) does not come back")
        }
        for member in [restarted] + world.members {
            for (person, socket) in zip(people, sockets) {
                let views = insist("ask for presence", on: member) {
                    $0.routes.call(
                        ProfileCalls.getPresence, [person.identity.user], by: person.identity,
                        answer: $1)
                }
                guard socket.isOpen, views?.first?.state == .offline else { continue }
                world.verdict.fail(
                    .presence,
                    "node \(member.number) shows \(person.identity.user) as offline after the "
                        + "restart of node \(restarted.number)")
            }
        }
    }
}
