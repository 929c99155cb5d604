import Bytes
import LSMTree
import MagpieStore
import Platform
import SimulatedPlatform
import Synchronization
import TestSupport
import Testing

/// Threads and tasks run transactions, and the store is killed among them.
///
/// Each transaction leaves a receipt, with its seed and a digest of what it has read. The receipts
/// lie in the log in the order of the commits, and a model that runs the transactions one by one in
/// that order must read the same and end with the same rows. Transactions share no counter, since
/// that would put them in order by itself and hide a conflict that the store has missed.
@Suite struct SerialModelTests {
    private enum Step {
        case get([UInt8])
        case scan([UInt8], [UInt8]?)
        case put([UInt8])
        case delete([UInt8])
        case deleteRange([UInt8], [UInt8])
    }

    /// All keys but receipts sort before this.
    private static let receipts: [UInt8] = [200]

    private static func steps(_ seed: UInt64) -> [Step] {
        var dice = Dice(generator: SplitMix64(seed: seed))
        return (0...dice.below(5)).map { _ in
            let key = [UInt8(dice.below(24))]
            let upper = [key[0] + UInt8(dice.below(5))]
            return switch dice.below(12) {
            case 0...3: .get(key)
            case 4, 5: .scan(key, upper)
            case 6: .delete(key)
            case 7: .deleteRange(key, upper)
            default: .put(key)
            }
        }
    }

    private static func mix(_ digest: inout UInt64, _ bytes: [UInt8]?) {
        digest = Checksum.xxh3(bytes ?? [], seed: digest)
    }

    private static func receipt(_ seed: UInt64) -> [UInt8] { receipts + "\(seed)".utf8 }

    private static func run(_ seed: UInt64, in rows: Store.Transaction) throws {
        var digest = seed
        for step in steps(seed) {
            switch step {
            case .get(let key): mix(&digest, try rows.get(key))
            case .scan(let lower, let upper):
                for (key, value) in try rows.rows(from: lower, to: upper).rest() {
                    mix(&digest, key + value)
                }
            case .put(let key): rows.put(key, value: "\(digest)".utf8)
            case .delete(let key): rows.delete(key)
            case .deleteRange(let lower, let upper): rows.deleteRange(from: lower, to: upper)
            }
        }
        rows.put(receipt(seed), value: "\(digest)".utf8)
    }

    private static func run(_ seed: UInt64, in model: inout Rows) {
        var digest = seed
        for step in steps(seed) {
            switch step {
            case .get(let key): mix(&digest, model[key])
            case .scan(let lower, let upper):
                let keys = model.keys.filter { isInside($0, lower, upper) }
                for key in keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
                    mix(&digest, key + (model[key] ?? []))
                }
            case .put(let key): model[key] = Array("\(digest)".utf8)
            case .delete(let key): model[key] = nil
            case .deleteRange(let lower, let upper):
                model = model.filter { !isInside($0.key, lower, upper) }
            }
        }
        model[receipt(seed)] = Array("\(digest)".utf8)
    }

    /// Opens a store that tells the seed of each transaction that it applies.
    private func open(_ disk: SimulatedFileSystem, _ applied: Recorded<UInt64>) throws -> Store {
        var setup = StoreSetup.tiny
        setup.decode = { [decode = setup.decode] command, rows in
            var own = WriteBatch()
            try decode(command, &own)
            own.forEach { row in
                if row.key.starts(with: Self.receipts) {
                    applied.add(UInt64(number(Array(row.key.dropFirst()))))
                }
            }
            rows.append(own)
        }
        return try Store(directory: "/store", setup: setup, files: disk)
    }

    private static func work(
        _ store: Store, seeds: Range<UInt64>, isTask: Bool,
        done: @escaping @Sendable (UInt64) -> Void
    ) async {
        guard isTask else {
            try? await Blocking.run {
                for seed in seeds {
                    try store.transaction { try run(seed, in: $0) }
                    done(seed)
                }
            }
            return
        }
        for seed in seeds {
            guard (try? await store.async.transaction { try run(seed, in: $0) }) != nil else {
                return
            }
            done(seed)
        }
    }

    @Test(
        "Concurrent transactions agree with a serial model through kills and power cuts",
        arguments: Long.seeds(1, 4))
    func serializable(seed: UInt64) async throws {
        var dice = Dice(generator: SplitMix64(seed: seed))
        var (disk, model) = (SimulatedFileSystem(seed: seed), Rows())
        for life in UInt64(0)..<4 {
            let applied = Recorded<UInt64>()
            let store = try open(disk, applied)
            let acknowledged = Recorded<UInt64>()
            let count = Atomic(0)
            let (last, cutSeed) = (20 + dice.below(150), dice.generator.next())
            let killed = Recorded<(promised: [UInt64], disk: SimulatedFileSystem)>()
            // The old store works on after the kill, so it tells the order of all in the copy.
            let done: @Sendable (UInt64) -> Void = { [disk] seed in
                acknowledged.add(seed)
                guard count.add(1, ordering: .relaxed).newValue == last else { return }
                let promised = acknowledged.all
                killed.add(
                    (promised, life % 2 == 0 ? disk.copy() : disk.crashedCopy(seed: cutSeed)))
            }
            await withDiscardingTaskGroup { group in
                for worker in UInt64(0)..<12 {
                    let first = ((seed * 10 + life) * 100 + worker) * 100
                    group.addTask {
                        await Self.work(
                            store, seeds: first..<first + 16, isTask: worker % 2 == 0, done: done)
                    }
                }
            }
            await store.async.close()
            #expect(acknowledged.all.count == 12 * 16)
            let (promised, next) = try #require(killed.last)
            disk = next
            let found = try Store.tiny(disk, mode: .readOnly).all()
            let order = applied.all.filter { model[Self.receipt($0)] == nil }
            let kept = order.prefix { found[Self.receipt($0)] != nil }
            #expect(Set(kept).isSuperset(of: promised))
            for seed in kept { Self.run(seed, in: &model) }
            let differences = Set(found.keys).union(model.keys).count { found[$0] != model[$0] }
            try #require(differences == 0)
        }
    }
}
