package import ChatModel
package import Replication
package import ShardStore

/// The work and the rows of a cluster in which no node has every shard, as its nodes report them.
package struct ClusterWork: Sendable {
    /// The nodes that have reported lately.
    package let nodes: [NodeNumber: NodeWork]
    /// The shards of conversations for which no node answers, or that have just been split.
    package private(set) var silent: [ShardID] = []
    private var known: [(slots: ClosedRange<Slot>, work: NodeWork.Shard)] = []

    package init(_ nodes: [NodeNumber: NodeWork], shards: ShardMap) {
        self.nodes = nodes
        let reports = nodes.sorted { $0.key < $1.key }.map(\.value)
        for shard in shards.owners(of: .conversations) {
            guard let slots = shards.slots(of: shard) else { continue }
            let copies = reports.compactMap { $0[shard] }.filter { $0.slotCount == slots.width }
            // A replica that has just arrived has seen only a part of the work.
            guard var work = copies.max(by: { $0.busyRatio < $1.busyRatio }),
                let largest = copies.max(by: { $0.tableBytes < $1.tableBytes })
            else {
                silent.append(shard)
                continue
            }
            (work.tableBytes, work.sizeMedian) = (largest.tableBytes, largest.sizeMedian)
            known.append((slots, work))
        }
    }

    /// The figures of a shard of conversations.
    package subscript(shard: ShardID) -> NodeWork.Shard? {
        known.first { $0.work.shard == shard }?.work
    }

    /// The bytes of the rows of conversations that a node has.
    package func rowBytes(on node: NodeNumber) -> UInt64 {
        known.compactMap { nodes[node]?[$0.work.shard]?.tableBytes }.reduce(0, +)
    }

    /// The estimated bytes of the rows in some slots.
    package func rowBytes(in slots: ClosedRange<Slot>) -> UInt64 {
        UInt64(sum(in: slots) { Double($0.tableBytes) })
    }

    /// The estimated share of an apply lane that some slots take.
    func busyRatio(in slots: ClosedRange<Slot>) -> Double { sum(in: slots) { $0.busyRatio } }

    /// All slots of one shard count alike.
    private func sum(in slots: ClosedRange<Slot>, of figure: (NodeWork.Shard) -> Double) -> Double {
        var total = 0.0
        for (own, work) in known where own.overlaps(slots) {
            total += figure(work) * Double(own.clamped(to: slots).width) / Double(own.width)
        }
        return total
    }
}
