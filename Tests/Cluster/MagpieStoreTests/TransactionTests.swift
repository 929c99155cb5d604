import Foundation
import MagpieStore
import Platform
import SimulatedPlatform
import Synchronization
import TestSupport
import Testing

@Suite struct TransactionTests {
    private struct Refusal: Error {}

    private let disk = SimulatedFileSystem(seed: 1)

    @Test("A failed condition changes nothing, and names its key")
    func conditions() async throws {
        let store = try Store.tiny(disk)
        try store.put("a".utf8, value: [1])
        try store.put([255], value: [])
        let cases: [(key: [UInt8], value: [UInt8]?, words: String)] = [
            ([97], [2], "'a' has another value"), ([97], nil, "'a' exists"),
            ([98], [], "'b' is absent"), ([255], nil, "0xff exists"),
        ]
        for (key, value, words) in cases {
            var batch = Store.Batch()
            batch.require("a".utf8, value: Data([1]))
            batch.put(key, value: value ?? [])
            batch.require(key, value: value)
            #expect(code(saying: words) { try store.write(batch) } == .conditionFailed)
            let error = await #expect(throws: StoreError.self) {
                try await store.async.write(batch)
            }
            #expect(error?.key == key)
        }
        #expect(try store.all() == [[97]: [1], [255]: []])
        var batch = Store.Batch()
        batch.require("a".utf8, value: [1])
        batch.require("b".utf8, value: nil)
        batch.put("b".utf8, value: [2])
        try store.write(batch)
        #expect(try store.get("b".utf8) == [2])
    }

    @Test("Of all tasks that claim an absent key, one wins")
    func claim() async throws {
        let store = try Store.tiny(disk)
        let winners = Recorded<UInt8>()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in UInt8(0)..<64 {
                group.addTask {
                    var batch = Store.Batch()
                    batch.require([0], value: nil)
                    batch.put([0], value: [task])
                    do {
                        try await store.async.write(batch)
                        winners.add(task)
                    } catch let error as StoreError where error.code == .conditionFailed {
                        // The loser hears of the winner's row only once that is visible.
                        #expect(try store.get([0]) != nil)
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try store.get([0]) == winners.all)
    }

    @Test("A transaction that throws or exceeds a limit changes nothing")
    func failures() throws {
        let store = try Store.tiny(disk)
        #expect(throws: Refusal.self) {
            try store.transaction { rows in
                rows.put([1], value: [])
                throw Refusal()
            }
        }
        let long = [UInt8](repeating: 0, count: Store.keyBytesMax + 1)
        let bodies: [(Store.Transaction) throws -> Any?] = [
            { $0.put(long, value: []) }, { $0.delete(long) }, { try $0.get(long) },
            { $0.deleteRange(from: long, to: nil) }, { try $0.rows(from: long, to: nil) },
            { try $0.rows().seek(to: long) },
        ]
        for body in bodies {
            #expect(code(saying: "a key of") { try store.transaction(body) } == .tooLarge)
        }
        #expect(try store.all().isEmpty)
    }

    @Test(
        "A write to what was read, also a phantom, causes a second run; another write does not",
        arguments: [
            ([1], nil, 2), ([2], nil, 1), ([5, 5], nil, 2), ([6], nil, 1), ([0], [2], 2),
            ([2], [5], 1), ([5, 9], [9], 2),
        ] as [([UInt8], [UInt8]?, Int)])
    func conflicts(key: [UInt8], upper: [UInt8]?, expectedRuns: Int) throws {
        let store = try Store.tiny(disk)
        var runs = 0
        try store.transaction { rows in
            runs += 1
            _ = try (rows.get([1]), rows.rows(prefix: [5]).next())
            if runs == 1, let upper { try store.deleteRange(from: key, to: upper) }
            if runs == 1, upper == nil { try store.put(key, value: []) }
            rows.put([9], value: [UInt8(runs)])
        }
        #expect(try store.get([9]) == [UInt8(expectedRuns)])
    }

    @Test("An overtaken transaction reads on in one state, and needs no second run to only read")
    func overtakenReader() throws {
        let store = try Store.tiny(disk)
        var batch = Store.Batch()
        for key in UInt8(1)...2 { batch.put([key], value: []) }
        let seen = try store.transaction { rows in
            let first = try rows.get([1])
            try store.write(batch)
            return try (first, rows.get([2]), rows.all())
        }
        #expect(seen.0 == nil && seen.1 == nil && seen.2.isEmpty)
    }

    @Test("A counter takes many changes in one sync, and no result comes before that sync")
    func hotCounter() async throws {
        let store = try Store.tiny(disk)
        let (gate, ran, results) = (SyncGate(disk), Latch(64), Recorded<Int>())
        let before = try store.statistics().syncs
        try await withThrowingTaskGroup { group in
            for _ in 0..<64 {
                group.addTask {
                    let count = try await store.async.transaction { rows in
                        let count = number(try rows.get([0])) + 1
                        rows.put([0], value: "\(count)".utf8)
                        ran.countDown()
                        return count
                    }
                    results.add(count)
                }
            }
            try await opening(of: ran)
            // Once the later closure runs, the lane has finished with the reader.
            let (read, later) = (Latch(), Latch())
            group.addTask {
                let count = try await store.async.transaction { rows in
                    defer { read.countDown() }
                    return number(try rows.get([0]))
                }
                results.add(count + 1)
            }
            try await opening(of: read)
            group.addTask { try await store.async.transaction { _ in later.countDown() } }
            try await opening(of: later)
            #expect(results.all.isEmpty)
            gate.open()
            try await group.waitForAll()
        }
        #expect(results.all.sorted() == Array(1...65))
        #expect(try store.statistics().syncs - before < 16)
    }

    @Test("Beside a writer that never rests, a transaction runs at most twice")
    func noStarvation() throws {
        let store = try Store.tiny(disk)
        let lane = ThreadScheduler().lane("writer")
        let isDone = Atomic(false)
        lane.submit {
            while !isDone.load(ordering: .relaxed) { try? store.put([0], value: []) }
        }
        for round in UInt8(0)..<20 {
            var runs = 0
            try store.transaction { rows in
                runs += 1
                _ = try rows.get([0])
                let ticket = try store.statistics().batches + 2
                if runs == 1 { try store.committer.wait(for: UInt64(ticket)) }
                rows.put([1], value: [round])
            }
            #expect(runs <= 2)
        }
        isDone.store(true, ordering: .relaxed)
        lane.stop()
        #expect(try store.get([1]) == [19])
    }
}
