import Foundation
import MagpieStore
import Platform
import SimulatedPlatform
import TestSupport
import Testing

/// Several threads write batches of three rows, while something happens to the store.
@Suite struct WriterTests {
    /// Writes until the store refuses, and tells the name of each batch that it acknowledges.
    static func write(
        to store: Store, round: Int = 0, padding: Int,
        acknowledged: @escaping @Sendable (String) -> Void
    ) -> [any Lane] {
        (0..<4).map { writer in
            let lane = ThreadScheduler().lane("writer")
            lane.submit {
                for number in 0... {
                    let name = "\(round)-\(writer)-\(number)"
                    let value = Array(name.utf8) + [UInt8](repeating: 0, count: padding)
                    var batch = Store.Batch()
                    for part in "abc" { batch.put("\(part)\(name)".utf8, value: value) }
                    guard (try? store.write(batch)) != nil else { return }
                    acknowledged(name)
                }
            }
            return lane
        }
    }

    private func wholeBatches(in store: Store) throws -> Set<String> {
        let snapshot = try store.snapshot()
        let parts = try "abc".utf8.map { part in
            try snapshot.rows(prefix: [part]).rest().filter { $1.starts(with: $0.dropFirst()) }
                .map { String(decoding: $0.0.dropFirst(), as: UTF8.self) }
        }
        #expect(Set(parts).count == 1)
        return Set(parts[0])
    }

    @Test("After kill -9, every acknowledged batch is there, and every batch is whole")
    func killed() async throws {
        let path = temporaryPath()
        defer { try? FileManager.default.removeItem(atPath: path) }
        var acknowledged = Set<String>()
        for count in [1, 150, 700] {
            let result = try await #require(
                processExitsWith: .signal(SIGKILL), observing: [\.standardOutputContent]
            ) {
                [path = path as String, count = count as Int] in
                let enough = Latch(count)
                let store = try Store(directory: path, memoryBudget: 0)
                _ = WriterTests.write(to: store, round: count, padding: 3000) { name in
                    FileHandle.standardOutput.write(Data("\(name)\n".utf8))
                    enough.countDown()
                }
                if enough.wait(.seconds(600)) { kill(getpid(), SIGKILL) }
            }
            let lines = result.standardOutputContent.split(separator: 10)
            #expect(lines.count >= count)
            acknowledged.formUnion(lines.map { String(decoding: $0, as: UTF8.self) })
            #expect(acknowledged.subtracting(try wholeBatches(in: Store(directory: path))).isEmpty)
        }
    }

    @Test("Beside writers, a checkpoint has all earlier batches, and closing leaves no doubt")
    func checkpointAndClose() throws {
        let disk = SimulatedFileSystem(seed: 1)
        let store = try Store.tiny(disk)
        let (names, enough) = (Recorded<String>(), Latch(200))
        let writers = Self.write(to: store, padding: 10) {
            names.add($0)
            enough.countDown()
        }
        try #require(enough.wait(.seconds(600)))
        let before = names.all
        try store.checkpoint(to: "/copy")
        store.close()
        for writer in writers { writer.stop() }
        #expect(try wholeBatches(in: .tiny(disk, "/copy")).isSuperset(of: before))
        #expect(try wholeBatches(in: .tiny(disk)) == Set(names.all))
    }
}
