import Foundation
import MagpieStore
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@Suite struct AsyncTests {
    private let disk = SimulatedFileSystem(seed: 1)

    @Test("The blocking calls still compile in async code, without await")
    func blockingCalls() async throws {
        let store = try Store.tiny(disk)
        try store.write(Store.Batch())
        for key in ["a", "b", "c"] { try store.put(key.utf8, value: Data()) }
        try store.delete("a".utf8)
        try store.deleteRange(from: "b".utf8, to: "c".utf8)
        try store.checkpoint(to: "/copy")
        store.close()
        #expect(try Store.tiny(disk, "/copy").all() == [[99]: []])
    }

    @Test("Each async call does what the blocking one does")
    func calls() async throws {
        let store = try Store.tiny(disk)
        for key in UInt8(0)..<6 { try await store.async.put([key], value: [key]) }
        try await store.async.delete([0])
        try await store.async.deleteRange(from: [1], to: Data([2]))
        try await store.async.deleteRange(from: [4], to: nil)
        try await store.async.flush()
        #expect(try store.statistics().tables > 0)
        try await store.async.compact(to: "z".utf8)
        try await store.async.verify()
        try await store.async.checkpoint(to: "/copy")
        await store.async.close()
        let error = await #expect(throws: StoreError.self) { try await store.async.delete([2]) }
        #expect(error?.code == .closed)
        #expect(try Store.tiny(disk, "/copy").all() == [[2]: [2], [3]: [3]])
    }

    /// An immediate task runs on this thread until it is suspended.
    @Test("Tasks share syncs, and block no thread while the disk stands still")
    func sharedSyncs() async throws {
        let store = try Store.tiny(disk)
        let gate = SyncGate(disk)
        let before = try store.statistics().syncs
        let tasks = (UInt8(0)..<200).map { key in
            Task.immediate { try await store.async.put([key], value: []) }
        }
        #expect(try store.all().isEmpty)
        gate.open()
        for task in tasks { try await task.value }
        #expect(try store.all().count == 200)
        #expect(try store.statistics().syncs - before < 10)
    }

    @Test("A cancelled write changes nothing if it throws, and is whole if it returns")
    func cancellation() async throws {
        let store = try Store(directory: "/store", setup: StoreSetup(memoryBudget: 0), files: disk)
        let gate = SyncGate(disk)
        let large = [UInt8](repeating: 1, count: 4_500_000)
        let admitted = Task.immediate { try await store.async.put([1], value: [1]) }
        // These fill the queue, so that later writes have to wait for admission.
        for key in UInt8(2)...3 {
            var batch = Store.Batch()
            batch.put([key], value: large)
            try store.committer.submit(batch.encoded())
        }
        let refused = (UInt8(10)..<50).map { key in
            Task.immediate {
                if key % 2 == 0 { return try await store.async.put([key], value: []) }
                try await store.async.transaction { $0.put([key], value: []) }
            }
        }
        admitted.cancel()
        for task in refused.reversed() {
            task.cancel()
            await #expect(throws: CancellationError.self) { try await task.value }
        }
        gate.open()
        try await admitted.value
        try await store.async.put([4], value: [])
        #expect(try Set(store.all().keys) == [[1], [2], [3], [4]])
    }

    @Test("When the store closes, exactly the writes that return are there")
    func closing() async throws {
        let store = try Store.tiny(disk)
        let (written, enough) = (Recorded<[UInt8]>(), Latch(300))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in 0..<32 {
                group.addTask {
                    do {
                        for round in 0... {
                            let key = Array("\(task)/\(round)".utf8)
                            if task % 2 == 0 {
                                try await store.async.put(key, value: 0..<100)
                            } else {
                                try await store.async.transaction { $0.put(key, value: []) }
                            }
                            written.add(key)
                            enough.countDown()
                        }
                    } catch let error as StoreError where error.code == .closed {}
                }
            }
            try await opening(of: enough)
            await store.async.close()
            try await group.waitForAll()
        }
        #expect(try Set(Store.tiny(disk).all().keys) == Set(written.all))
    }

    @Test("A full or failed disk ends the wait of every task", arguments: [false, true])
    func badDisk(isFull: Bool) async throws {
        let store = try Store.tiny(disk)
        if isFull { disk.setCapacity(disk.usedBytes) } else { disk.crash(seed: 1) }
        await withTaskGroup { group in
            for task in UInt8(0)..<16 {
                group.addTask {
                    let error = await #expect(throws: StoreError.self) {
                        for key in UInt8(0)..<255 {
                            try await store.async.put([task, key], value: 0..<200)
                        }
                    }
                    #expect(error?.code == (isFull ? .diskFull : .system))
                }
            }
        }
    }
}
