import ChatMedia
import ChatModel
import Replication
import ShardStore

/// Judges an operator's change of the map by the copies and the room that there are now.
struct FileGuard {
    let controller: Controller
    let view: ClusterView

    /// Throws if going over to a map would fill a disk, or leave files with fewer copies.
    func check(_ next: ClusterMap) throws {
        let map = view.map
        if map.replicaSets.isEmpty { return }
        guard let present = controller.spread(in: view, under: map) else {
            throw ServiceError(
                .unavailable, "this node still counts the files: try again in a moment")
        }
        let what = map.hasLearners ? "files" : "rows and files"
        for node in next.staying
        where !map.site(of: node).isStandby
            && (next.replicaSets.isEmpty || next.site(of: node).isStandby
                || next.hasLearners && !map.hasLearners)
        {
            let total = present.bytes(on: node, under: next)
            guard let capacity = present.capacity(of: node), capacity < total else {
                continue
            }
            throw ServiceError(
                .conflict,
                "node \(node) would keep all \(total >> 20) MiB of \(what), and has room for "
                    + "\(capacity >> 20) MiB: enlarge its disk, or raise its diskBudget")
        }
        let (before, after) = (SetRules(map, lost: []).fitNodes, SetRules(next, lost: []).fitNodes)
        guard let spread = controller.spread(in: view, under: next),
            let shortfall = spread.shortfalls(after: spread.planner).first(where: {
                before.contains($0.node) && !after.contains($0.node)
            })
        else { return }
        throw ServiceError(.conflict, shortfall.text)
    }

    /// Whether a leaving node is in a set, or may have surplus copies that a set still fetches.
    func needs(_ node: NodeNumber, under map: ClusterMap) -> Bool {
        if map.replicaSets.contains(where: { $0.nodes.contains(node) }) { return true }
        guard !map.replicaSets.isEmpty, view.isPresent(node) else { return false }
        guard let spread = controller.spread(in: view, under: map) else { return true }
        return spread.sets.enumerated().contains { place, set in
            set.voters.count { view.isFilled($0) || spread.lack(of: $0, at: place)?.files == 0 } < 2
        }
    }
}
