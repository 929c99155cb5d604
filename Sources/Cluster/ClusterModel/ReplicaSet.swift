import Bytes

/// The three nodes that vote in a data shard and keep its files.
///
/// A set reaches up to the first slot of the next. So the map alone says who keeps a file, also on
/// a node that has missed a split, and a child has its parent's set until it gets its own.
package struct ReplicaSet: Equatable, Sendable {
    /// One node fetches the files, in order to take the place of another.
    package struct Move: Equatable, Sendable {
        /// One of the voters.
        package let source: UInt16
        /// None of them.
        package let target: UInt16

        package init(source: UInt16, target: UInt16) {
            (self.source, self.target) = (source, target)
        }
    }

    /// How many voters a set has.
    package static let size = 3

    /// The shard.
    package var shard: UInt32
    /// Its first slot.
    package var firstSlot: Slot
    /// Ascending.
    package var voters: [UInt16]
    /// The move that is under way.
    package var move: Move?
    /// The last nodes that it has left because of load. It does not return to even out disks.
    package private(set) var relieved: [UInt16] = []

    package init(shard: UInt32, firstSlot: Slot, voters: [UInt16]) {
        (self.shard, self.firstSlot, self.voters) = (shard, firstSlot, voters)
    }

    /// The voters, and the target of the move.
    package var nodes: [UInt16] { voters + (move.map { [$0.target] } ?? []) }

    /// The set after a move.
    package func after(_ move: Move) -> ReplicaSet {
        var next = self
        next.voters = voters.map { $0 == move.source ? move.target : $0 }.sorted()
        next.move = nil
        next.relieved.removeAll { $0 == move.target }
        return next
    }

    /// Begins a move because of load.
    package mutating func relieve(by move: Move) {
        self.move = move
        relieved = relieved.suffix(Self.size - 1) + [move.source]
    }

    init(from reader: inout ByteReader, nodes: [UInt16]) throws(DecodeError) {
        self.init(
            shard: UInt32(try reader.readCount(max: Slot.count)),
            firstSlot: Slot(rawValue: UInt16(try reader.readCount(max: Slot.count - 1))), voters: []
        )
        for _ in 0..<Self.size {
            voters.append(try reader.readNode(among: nodes.filter { $0 > voters.last ?? 0 }))
        }
        for _ in 0..<(try reader.readCount(max: Self.size)) {
            relieved.append(UInt16(try reader.readCount(max: Int(UInt16.max))))
        }
        guard try reader.readFlag() else { return }
        move = Move(
            source: try reader.readNode(among: voters),
            target: try reader.readNode(among: nodes.filter { !voters.contains($0) }))
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(shard))
        for number in [firstSlot.rawValue] + voters { writer.write(varint: UInt64(number)) }
        writer.write(varint: UInt64(relieved.count))
        for node in relieved { writer.write(varint: UInt64(node)) }
        writer.write(flag: move != nil)
        guard let move else { return }
        for node in [move.source, move.target] { writer.write(varint: UInt64(node)) }
    }
}

extension [ReplicaSet] {
    /// The index of the set that has a slot. Accounts have no files, and are in no set.
    package func place(of slot: Slot) -> Int? {
        slot.kind == .conversations ? lastIndex { $0.firstSlot <= slot } : nil
    }

    /// The slots of the set at an index.
    package func slots(at place: Int) -> ClosedRange<Slot> {
        self[place].firstSlot...(dropFirst(place + 1).first?.firstSlot.previous ?? .last)
    }

    /// Gives a shard that begins inside a set a copy of that set.
    package mutating func divide(at slot: Slot, for shard: UInt32) {
        guard let place = place(of: slot), self[place].firstSlot != slot else { return }
        var child = self[place]
        (child.shard, child.firstSlot) = (shard, slot)
        insert(child, at: place + 1)
    }
}

extension ClusterMap {
    /// The sets of the layout; none while every node keeps every file.
    package var replicaSets: [ReplicaSet] { layout?.sets ?? [] }

    /// The set of a slot, if there are any.
    package func replicaSet(at slot: Slot) -> ReplicaSet? {
        replicaSets.place(of: slot).map { replicaSets[$0] }
    }

    /// See ``PlacementPolicy/hasLearners``.
    package var hasLearners: Bool { layout?.policy.hasLearners ?? true }

    /// Whether a node is to have a replica of a shard. Accounts are on all nodes.
    package func isHolder(_ node: UInt16, ofShard shard: UInt32, in shards: ShardMap) -> Bool {
        guard !hasLearners, shards.soleKind(of: shard) == .conversations,
            let slots = shards.slots(of: shard)
        else { return true }
        return isHolder(node, of: slots.lowerBound)
    }

    /// Whether a node is to keep the files of a slot. A standby keeps all.
    package func isHolder(_ node: UInt16, of slot: Slot) -> Bool {
        guard let set = replicaSet(at: slot) else { return true }
        return set.voters.contains(node) || set.move?.target == node || site(of: node).isStandby
    }
}
