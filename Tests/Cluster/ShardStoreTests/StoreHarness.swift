import Bytes
import ClusterModel
import LSMTree
import Platform
import RaftCore
import RecordLog
import Replication
import SimulatedPlatform
import TestSupport

@testable import ShardStore

/// The rows that a command stands for: a pure function of the command's number and shard, over two
/// keyspaces, each shard under its own first byte.
enum Commands {
    static let first = Keyspace(rawValue: 1)
    static let second = Keyspace(rawValue: 2)
    static let keyspaces = [
        KeyspaceOptions(first, name: "first"), KeyspaceOptions(second, name: "second"),
    ]

    /// The number, and padding that lets the log fill its segments.
    static func payload(_ number: UInt64) -> [UInt8] {
        bytes(number) + [UInt8](repeating: 0x55, count: Int(SplitMix64.mix(number) % 400))
    }

    static func number(_ payload: [UInt8]) -> UInt64 {
        payload.prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    private static func bytes(_ number: UInt64) -> [UInt8] {
        withUnsafeBytes(of: number.littleEndian) { [UInt8]($0) }
    }

    static func batch(_ number: UInt64, shard: ShardID) -> WriteBatch {
        var generator = SplitMix64(seed: number)
        var batch = WriteBatch()
        for keyspace in [first, second] {
            // A row that tells which command came last, so that prefixes differ.
            batch.put(keyspace, key: [UInt8(shard), 0xFF], value: bytes(number))
            for _ in 0..<(1 + generator.next() % 3) {
                let key = [UInt8(shard), UInt8(generator.next() % 20)]
                switch generator.next() % 8 {
                case 0: batch.delete(keyspace, key: key)
                case 1:
                    let end = [UInt8(shard), UInt8(generator.next() % 20)]
                    batch.deleteRange(keyspace, from: key, to: end)
                default:
                    let count = Int(generator.next() % 30)
                    let tail = [UInt8](repeating: 7, count: count)
                    batch.put(keyspace, key: key, value: bytes(number) + tail)
                }
            }
        }
        return batch
    }
}

extension TreeModel {
    /// What a tree holds.
    static func read(_ tree: Tree) throws -> TreeModel {
        var model = TreeModel(2)
        model.rows = try [Commands.first, Commands.second].map(tree.snapshot().dictionary)
        return model
    }
}

struct Waiter: CommandWaiter {
    var done: @Sendable (ServiceError?) -> Void = { _ in }

    func fail(_ error: ServiceError) { done(error) }
}

/// Applies numbers as commands, and notes what came out decided.
final class NumberMachine: StateMachine {
    /// An entry of a shard's log, with the numbers of its commands.
    struct Decided {
        let shard: ShardID
        let index: LogIndex
        let numbers: [UInt64]
    }

    /// The rows of a command.
    var makeBatch: (UInt64, ShardID) -> WriteBatch = { Commands.batch($0, shard: $1) }
    /// Commands that erase something.
    var erasing: Set<UInt64> = []
    /// What was decided since somebody looked.
    private var decided: [Decided] = []
    private(set) var cuts = 0
    /// Shards whose rows came as a snapshot.
    private(set) var replaced: [ShardID] = []

    func apply(_ entry: DecidedBatch) {
        let numbers = entry.batch.commands.map { Commands.number(Array($0)) }
        decided.append(Decided(shard: entry.shard, index: entry.index, numbers: numbers))
        var rows = WriteBatch()
        for number in numbers { rows.append(makeBatch(number, entry.shard)) }
        entry.write(rows, isErasing: !erasing.isDisjoint(with: numbers))
        entry.answer { waiter, _ in
            (waiter as? Waiter)?.done(nil)
            return true
        }
    }

    func skip(_ shard: ShardID, _ index: LogIndex) {
        decided.append(Decided(shard: shard, index: index, numbers: []))
    }

    func didReplace(_ shard: ShardID, _ index: LogIndex) { replaced.append(shard) }
    func didCut() { cuts += 1 }

    func takeDecided() -> [Decided] {
        defer { decided = [] }
        return decided
    }
}

/// A node of one: a store on a simulated disk and scheduler.
final class StoreNode {
    static let shards: [ShardPlacement] = [(0, 11), (1, 12), (2, 13)].map {
        ShardPlacement(
            shard: $0.0, replica: $0.1, configuration: Configuration(voters: [$0.1]))
    }

    let store: ShardStore
    let scheduler: SimulatedScheduler
    let machine: SimulatedMachine
    let numbers = NumberMachine()
    private let failed = Recorded<StoreFailure>()
    private var isStarted = false

    /// Opens the store; it starts with the first ``settle()``.
    init(
        _ disk: SimulatedFileSystem, seed: UInt64, tiny: Bool = true,
        segmentBytes: Int? = nil, shards: [ShardPlacement] = StoreNode.shards,
        hasPeers: Bool = false, manifestBytes: UInt64 = 2000, dirtyMsMax: UInt64 = 1000,
        isOwn: @escaping (ReplicaID) -> Bool = { _ in false },
        accept: (RecoveredStore) throws -> Void = { _ in }
    ) throws {
        scheduler = SimulatedScheduler(seed: seed)
        machine = scheduler.group()
        var tree = TreeOptions(keyspaces: Commands.keyspaces)
        if tiny {
            tree.memtableBytes = 1500
            tree.blockBytes = 128
            tree.tableBytes = 800
            tree.levelZeroTables = 2
            tree.levelBaseBytes = 1500
            tree.manifestBytes = manifestBytes
        }
        var options = ShardStoreOptions(tree: tree)
        options.replication.log = SegmentLogOptions(
            segmentBytes: segmentBytes ?? (tiny ? 4096 : 1 << 20))
        options.replication.raft.cacheBytesMax = 0
        options.replication.pinnedSegmentsMax = 1
        options.replication.hasPeers = hasPeers
        options.logBytesMax = tiny ? 2500 : 1 << 20
        options.dirtyMsMax = dirtyMsMax
        store = try ShardStore(
            fileSystem: disk, directory: "/data", clock: scheduler.clock, scheduler: machine,
            options: options, shards: shards, isOwn: isOwn, accept: accept,
            failed: failed.add)
    }

    var failures: [StoreFailure] { failed.all }

    func start() throws {
        if isStarted { return }
        isStarted = true
        try store.start(numbers)
    }

    func propose(_ shard: ShardID, _ number: UInt64) -> Bool {
        store.submit(Commands.payload(number), to: shard, waiter: Waiter())
    }

    /// A message from a shard's leader, on another node.
    func receive(_ shard: ShardID, _ message: RaftCore.Message) throws {
        try start()
        store.replicator.receive(shard, message)
        store.beat(shard)
        scheduler.runUntilIdle()
    }

    /// Runs what there is to do, without that time passes.
    func settle() throws {
        try start()
        scheduler.runUntilIdle()
    }
}
