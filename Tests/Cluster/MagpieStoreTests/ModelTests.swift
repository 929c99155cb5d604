import Bytes
import MagpieStore
import SimulatedPlatform
import TestSupport
import Testing

@Suite struct ModelTests {
    private struct Dice {
        var generator: SplitMix64

        mutating func below(_ limit: UInt64) -> Int { Int(generator.next() % limit) }
        mutating func key() -> [UInt8] {
            (0..<below(4)).map { _ in [0, 1, 97, 254, 255][below(5)] }
        }
        mutating func value() -> [UInt8] { (0..<below(80)).map { _ in UInt8(below(256)) } }
    }

    private func isInside(_ key: [UInt8], _ lower: [UInt8], _ upper: [UInt8]?) -> Bool {
        !key.lexicographicallyPrecedes(lower) && upper.map(key.lexicographicallyPrecedes) != false
    }

    private func batch(changing model: inout Rows, _ dice: inout Dice) -> Store.Batch {
        var batch = Store.Batch()
        for _ in 0..<dice.below(6) {
            let (key, upper, value) = (dice.key(), dice.key(), dice.value())
            switch dice.below(30) {
            case 0:
                batch.deleteRange(from: key, to: upper)
                model = model.filter { !isInside($0.key, key, upper) }
            case 1...6:
                batch.delete(key)
                model[key] = nil
            default:
                batch.put(key, value: value.lazy.filter { _ in true })
                model[key] = value
            }
        }
        return batch
    }

    private func compare(_ snapshot: Store.Snapshot, _ model: Rows, _ dice: inout Dice) throws {
        let (lower, upper) = (dice.key(), dice.below(3) == 0 ? nil : dice.key())
        let isReversed = dice.below(2) == 0
        let sorted = model.sorted { $0.key.lexicographicallyPrecedes($1.key) != isReversed }.map {
            [$0, $1]
        }
        let range = try snapshot.rows(from: lower, to: upper, reversed: isReversed).rest()
        try #require(range.map { [$0, $1] } == sorted.filter { isInside($0[0], lower, upper) })
        let prefixed = try snapshot.rows(prefix: lower, reversed: isReversed).rest()
        try #require(prefixed.map { [$0, $1] } == sorted.filter { $0[0].starts(with: lower) })
        try #require(try snapshot.get(lower) == model[lower])
    }

    @Test(
        "A store agrees with a sorted dictionary through restarts and power cuts",
        arguments: Long.seeds(1, 6))
    func model(seed: UInt64) throws {
        var dice = Dice(generator: SplitMix64(seed: seed))
        var (disk, path) = (SimulatedFileSystem(seed: seed), "/store")
        var store = try Store.tiny(disk)
        var model = Rows()
        var old = (snapshot: try store.snapshot(), model: model)
        for step in 0..<600 {
            try store.write(batch(changing: &model, &dice))
            switch dice.below(150) {
            case 0:
                store.close()
                store = try Store.tiny(disk, path)
            case 1:
                disk = disk.crashedCopy(seed: dice.generator.next())
                store = try Store.tiny(disk, path)
            case 2:
                path = "/checkpoint-\(step)"
                try store.checkpoint(to: path)
                try store.deleteRange(from: [], to: [255])
                store = try Store.tiny(disk, path)
            case 3...5: old = (try store.snapshot(), model)
            default: break
            }
            let key = dice.key()
            try #require(try store.get(key) == model[key])
            try compare(store.snapshot(), model, &dice)
            try compare(old.snapshot, old.model, &dice)
        }
        #expect(try store.all() == model)
        #expect(!disk.paths(ending: ".sst").isEmpty)
    }
}
