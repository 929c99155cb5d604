import BlobStore
import ChatEngine
import ChatMedia
import ChatModel
import ChatNode
import ClusterControl
import Replication

/// Follows a cluster that keeps each file on three nodes. No copy goes unless three others stay,
/// and only a holder under the asker's map confirms one. Fate strikes when a move begins or ends.
// Confined to the thread that steps the scheduler.
final class MoveChecker: @unchecked Sendable {
    private unowned let world: SimulatedWorld
    private var held: [NodeNumber: (life: UInt64, blobs: Set<BlobHash>)] = [:]
    private var newest = ClusterMap(epoch: 0, nodes: [])

    init(world: SimulatedWorld) { self.world = world }

    func start(with nemesis: Nemesis) {
        world.later(ms: 500) { [self] in
            followCopies()
            followMap(nemesis)
            start(with: nemesis)
        }
    }

    /// Whether the planner has nothing left to do.
    var isAtRest: Bool {
        world.members.allSatisfy {
            (try? $0.node?.placements.plan(without: nil))?.steps.isEmpty == true
        }
    }

    func sends(_ frame: [UInt8], from sender: NodeNumber) {
        guard frame.first == 41,
            case .confirmation(_, let epoch, let blobs) = try? MediaFrame.decode(frame),
            let map = world.members[Int(sender) - 1].node?.reports.clusterMap
        else { return }
        if map.epoch != epoch { world.marks.reach(.inquiryRefused) }
        for blob in blobs where map.epoch != epoch || !map.isHolder(sender, of: blob.slot) {
            world.verdict.fail(
                .files, "node \(sender) goes by map \(map.epoch), and confirms \(blob) for \(epoch)"
            )
        }
    }

    private func followMap(_ nemesis: Nemesis) {
        guard
            let map = world.members.compactMap(\.node?.reports.clusterMap).first(where: {
                $0.epoch > newest.epoch
            })
        else { return }
        let moves = map.replicaSets.compactMap(\.move)
        if moves.contains(where: { !world.members[Int($0.source) - 1].isRunning }) {
            world.marks.reach(.nodeReplaced)
        }
        if moves != newest.replicaSets.compactMap(\.move), world.isStormy, world.isDrawn(3) {
            world.marks.reach(.struckMove)
            nemesis.strike()
        }
        if !world.options.hasLearners { world.trace.note(map.account) }
        newest = map
    }

    private func followCopies() {
        let before = held
        for member in world.members {
            held[member.number] = member.node.map { (member.lives, Set($0.blobs.hashes)) }
        }
        for member in world.members {
            guard let old = before[member.number], let new = held[member.number],
                old.life == new.life
            else { continue }
            for hash in old.blobs.subtracting(new.blobs).sorted() {
                if case .file(let blob) = BlobName(hash) { checkDrop(of: blob, by: member.number) }
            }
        }
    }

    private func checkDrop(of blob: BlobID, by node: NodeNumber) {
        let fates = world.members.compactMap(\.rows).map { rows in
            Result { try rows.blobs.fate(blob) }
        }
        guard world.files.bytes(of: blob) != nil,
            (try? fates.allSatisfy { try $0.get()?.isKept != false }) == true
        else { return }
        let copies = world.members.filter { member in
            member.isUnsound
                || held[member.number]?.blobs.contains(BlobName.file(blob).hash)
                    ?? world.files.mayHave(blob, member)
        }.map(\.number)
        guard copies.count < ReplicaSet.size else { return world.marks.reach(.copyDropped) }
        world.verdict.fail(.files, "node \(node) dropped \(blob), which only \(copies) have")
    }
}
