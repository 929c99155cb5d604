import Bytes
import MagpieStore
import SimulatedPlatform
import TestSupport
import Testing

@Suite struct ModelTests {
    private func batch(changing model: inout Rows, _ dice: inout Dice) -> Store.Batch {
        var batch = Store.Batch()
        for _ in 0..<dice.below(6) {
            let (key, upper, value) = (dice.key(), dice.key(), dice.value())
            switch dice.below(30) {
            case 0:
                let upper = upper.count == 3 ? nil : upper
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

    private func compare(_ snapshot: some Store.Readable, _ model: Rows, _ dice: inout Dice) throws
    {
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
        try wander(
            snapshot.rows(from: lower, to: upper, reversed: isReversed), isReversed,
            sorted.filter { isInside($0[0], lower, upper) }, &dice)
    }

    /// The model's cursor stands on row n at place 2n + 1, and between rows at even places.
    private func wander(
        _ cursor: Store.Cursor, _ isReversed: Bool, _ rows: [[[UInt8]]], _ dice: inout Dice
    ) throws {
        var place = 0
        for _ in 0..<12 {
            let row: (key: [UInt8], value: [UInt8])?
            switch dice.below(5) {
            case 0:
                let key = dice.key()
                try cursor.seek(to: key)
                place =
                    2
                    * rows.count {
                        $0[0] != key && $0[0].lexicographicallyPrecedes(key) != isReversed
                    }
                continue
            case 1, 2:
                (row, place) = (try cursor.next(), min(place + 1 + place % 2, 2 * rows.count))
            default: (row, place) = (try cursor.previous(), max(place - 1 - place % 2, 0))
            }
            try #require(row.map { [$0, $1] } == (place % 2 == 1 ? rows[place / 2] : nil))
        }
    }

    @Test(
        "A transaction reads its own changes over those of the store", arguments: Long.seeds(1, 3))
    func ownChanges(seed: UInt64) throws {
        var dice = Dice(generator: SplitMix64(seed: seed))
        let store = try Store.tiny(SimulatedFileSystem(seed: seed))
        var model = Rows()
        for _ in 0..<60 {
            // The transaction finds this batch still under way, or already in the tree.
            try store.committer.submit(batch(changing: &model, &dice).encoded())
            try store.transaction { rows in
                for _ in 0..<8 {
                    try compare(rows, model, &dice)
                    let (key, upper, value) = (dice.key(), dice.key(), dice.value())
                    switch dice.below(20) {
                    case 0:
                        let upper = upper.count == 3 ? nil : upper
                        rows.deleteRange(from: key, to: upper)
                        model = model.filter { !isInside($0.key, key, upper) }
                    case 1...4:
                        rows.delete(key)
                        model[key] = nil
                    default:
                        rows.put(key, value: value)
                        model[key] = value
                    }
                }
            }
            try compare(store, model, &dice)
        }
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
