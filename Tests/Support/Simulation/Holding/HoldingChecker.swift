import Bytes
import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import RaftCore
import Replication
import ShardStore

/// Follows replicas that leave and return, and the sources of nodes that lack a shard.
// Confined to the thread that steps the scheduler.
final class HoldingChecker: @unchecked Sendable {
    private enum Stage { case local, remote, vacant }

    private struct Place: Hashable {
        let node: NodeNumber
        let shard: ShardID
    }

    private struct Seen {
        var stage = Stage.local
        var splitCount = 0
        var wasDropped = false
        var source: NodeNumber?
        /// The durable term of each name, and the last decided entry that it had on disk.
        var promised: [ReplicaID: (term: Term, index: LogIndex)] = [:]
    }

    /// The first byte of what a source sends: `PeerFrameKind.fromSource`.
    static let sourceFrameKind: UInt8 = 22

    private unowned let world: SimulatedWorld
    private var seen: [Place: Seen] = [:]

    init(world: SimulatedWorld) { self.world = world }

    /// A node's disk was set back on purpose, so it has broken its promises.
    func reverted(_ node: NodeNumber) {
        for place in seen.keys where place.node == node { seen[place]?.promised = [:] }
    }

    /// A name never returns with less than it promised, in whichever process.
    func saw(_ replica: Replica, of shard: ShardID, in store: ShardStore) {
        let (node, stage) = (store.cluster.node, Self.stage(of: shard, in: store))
        var known = seen[Place(node: node, shard: shard)] ?? Seen(stage: stage)
        let (term, index) = known.promised[replica.id] ?? (0, 0)
        if replica.term < term || replica.log.lastIndex < index {
            world.verdict.fail(
                .consensus,
                "node \(node), shard \(shard) (\(stage)): replica \(replica.id) had term \(term) "
                    + "and index \(index) on disk, and is back with term \(replica.term) and "
                    + "index \(replica.log.lastIndex)")
        }
        known.promised[replica.id] = (
            max(term, replica.durableHardState.term),
            max(index, min(replica.commitIndex, replica.durableIndex))
        )
        let splitCount = store.owners.map.finishedSplits(of: shard).count
        if stage != known.stage {
            world.trace.note("node \(node), shard \(shard): \(known.stage) → \(stage)")
            if stage == .vacant {
                known.wasDropped = true
                world.marks.reach(.replicaDropped)
            } else if stage == .local, exchange(&known.wasDropped, with: false) {
                world.marks.reach(.replicaReturned)
            }
        } else if stage == .vacant, splitCount > known.splitCount {
            world.marks.reach(.stubSplit)
        }
        (known.stage, known.splitCount) = (stage, splitCount)
        seen[Place(node: node, shard: shard)] = known
    }

    /// Notes the subscriptions with which a source's frame begins.
    ///
    ///     u8 22 | u64 link | v number | (u8 1 | v shard | u8 has gap)… | …
    func takes(_ frame: [UInt8], from source: NodeNumber, on node: NodeNumber) {
        guard frame.first == Self.sourceFrameKind else { return }
        try? frame.dropFirst(9).withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            _ = try reader.readVarint()
            while reader.remaining > 0, try reader.readByte() == 1 {
                let place = Place(node: node, shard: ShardID(try reader.readVarint()))
                let hasGap = try reader.readByte() == 1
                if seen[place]?.source ?? source != source {
                    world.marks.reach(hasGap ? .sourceChangedWithGap : .sourceChanged)
                }
                seen[place]?.source = source
                world.trace.note(
                    .subscribed, UInt64(node), UInt64(place.shard), UInt64(source), hasGap ? 1 : 0)
            }
        }
    }

    /// Nil once exactly the holders have each shard, and read it from their own rows.
    var problem: String? {
        for member in world.members {
            guard let store = member.node?.store else { return "node \(member.number) is down" }
            let map = store.cluster.map
            for shard in world.map.dataShards {
                if !map.hasLearners, world.map.soleKind(of: shard) == nil {
                    return "shard \(shard) is not split by kind"
                }
                let stage = Self.stage(of: shard, in: store)
                let due: Stage = member.isHolder(of: shard) ? .local : .vacant
                guard stage != due else { continue }
                return "shard \(shard) is \(stage) on node \(member.number), and should be \(due)"
            }
            if map.replicaSets.isEmpty { return "node \(member.number) knows no replica sets" }
        }
        return nil
    }

    /// A read of a vacant shard throws, and only its stub lies behind that guard. This lifts the
    /// guard for good, so it ends a run.
    func checkLeftovers(in store: ShardStore) throws {
        let guarded = store.tree.snapshot()
        store.tree.hold(nil)
        let rows = store.tree.snapshot()
        for shard in store.owners.vacant.sorted() {
            let stub = ShardMap.stub(of: shard, with: world.map.finishedSplits(of: shard))
            func fail(_ text: String) {
                world.verdict.fail(
                    .holders, "node \(store.cluster.node) lacks shard \(shard), but \(text)")
            }
            for keys in world.map.ranges(of: shard) {
                for space in KeySchema.all where keys.lies(in: space.keyspace) {
                    if (try? guarded.contains(space.keyspace, key: keys.lower)) != nil {
                        fail("reads its \(space.name) without an error")
                    }
                    try rows.scan(
                        space.keyspace, from: keys.lower, to: keys.upper, isReversed: false
                    ) { key, value in
                        let isStub = (space.keyspace, Array(key), Array(value)) == stub
                        if !isStub { fail("has the row \(Array(key)) of \(space.name)") }
                        return isStub
                    }
                }
            }
        }
    }

    /// How a node reads a shard, for people.
    func account(of shard: ShardID, in store: ShardStore) -> String {
        "\(Self.stage(of: shard, in: store)), sources \(store.cluster.sources(of: shard)), "
    }

    private static func stage(of shard: ShardID, in store: ShardStore) -> Stage {
        if store.owners.vacant.contains(shard) { return .vacant }
        return store.owners.remote.contains(shard) ? .remote : .local
    }
}
