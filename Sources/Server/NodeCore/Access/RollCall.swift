import Bytes
import ChatModel
import Platform
package import Replication
import ShardStore
import Synchronization

/// Finds out when no node trusts its rows as they were before now. It asks all nodes to pass a read
/// barrier, which takes milliseconds. Only if one stays silent does it outwait the
/// ``AccountLeases``.
package final class RollCall: Sendable {
    private struct Call {
        var present: Set<NodeNumber> = []
        let done: @Sendable () -> Void
    }

    private let store: ShardStore
    private let timer: any Lane
    private let calls: Mutex<[UInt64: Call]> = Mutex([:])
    private let lastNumber: Atomic<UInt64>

    init(store: ShardStore, timer: any Lane, wallMs: Milliseconds) {
        self.store = store
        self.timer = timer
        // An answer to the process before this one must fit no call.
        lastNumber = Atomic(wallMs &* 1_000)
    }

    /// Calls `done` once, on some lane.
    func hold(then done: @escaping @Sendable () -> Void) {
        let (cluster, number) = (store.cluster, lastNumber.add(1, ordering: .relaxed).newValue)
        calls.withLock { $0[number] = Call(done: done) }
        timer.submit(after: AccountLeases.wait) { [self] in end(number) }
        for node in cluster.connected where cluster.level(with: node).answersRollCalls {
            _ = cluster.send(Self.frame(number, isAnswer: false), to: node)
        }
        // This node's own barrier brings the map with all the nodes that have to answer.
        catchUp { [self] in note(cluster.node, in: number) }
    }

    /// Takes another node's frame; throws ``DecodeError``.
    package func take(_ frame: [UInt8], from node: NodeNumber) throws {
        let (isAnswer, number) = try ByteReader.readAll(frame) { reader in
            _ = try reader.readByte()
            return (try reader.readFlag(), try reader.readVarint())
        }
        if isAnswer { return note(node, in: number) }
        catchUp { [store] in _ = store.cluster.send(Self.frame(number, isAnswer: true), to: node) }
    }

    private func catchUp(then next: @escaping @Sendable () -> Void) {
        _ = store.confirm(slots: nil) { if $0 == nil { next() } }
    }

    private func note(_ node: NodeNumber, in number: UInt64) {
        let all = store.cluster.map.nodes.map(\.number)
        let isComplete = calls.withLock { calls in
            calls[number]?.present.insert(node)
            return calls[number]?.present.isSuperset(of: all) == true
        }
        // The caller is the consensus lane, which runs nobody else's work.
        if isComplete { timer.submit { [self] in end(number) } }
    }

    private func end(_ number: UInt64) { calls.withLock { $0.removeValue(forKey: number) }?.done() }

    private static func frame(_ number: UInt64, isAnswer: Bool) -> [UInt8] {
        var writer = ByteWriter(capacity: 12)
        writer.write(frame: .rollCall)
        writer.write(flag: isAnswer)
        writer.write(varint: number)
        return writer.bytes
    }
}
