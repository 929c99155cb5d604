import Bytes
import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

/// What was erased must not stand in any table's bytes, on whatever level it lay, once its
/// keyspace was merged to the bottom: the files are searched as they are.
@Suite struct TreeErasureTests {
    /// How a row goes.
    enum Way: CaseIterable, Sendable {
        case overwritten, deleted, rangeDeleted
    }

    private static let text: [UInt8] = (0..<24).map { UInt8(truncatingIfNeeded: 0x9D &* $0 &+ 7) }

    private static func holders(_ files: SimulatedFileSystem) -> [String] {
        files.paths(holding: text).filter { $0.hasSuffix(".sst") }
    }

    private static func key(_ row: Int) -> [UInt8] { [1, UInt8(row >> 8), UInt8(row & 255)] }

    @Test(
        "no table holds what was erased after a merge to the bottom", arguments: Way.allCases,
        [0, 1])
    func tables(way: Way, level: Int) throws {
        let stage = try TreeStage(seed: 5, Harness.manualOptions)
        defer { stage.tree.close() }
        let keyspaces = [Harness.heads, Harness.messages]
        stage.flush { batch in
            for keyspace in keyspaces {
                for row in 0..<300 { batch.put(keyspace, key: Self.key(row), value: [1, 2, 3]) }
                batch.put(keyspace, key: Self.key(150), value: Self.text)
            }
        }
        // In level 0 as the cut leaves it, or at the bottom.
        if level > 0 { stage.sink(Harness.heads, Harness.messages) }
        #expect(Self.holders(stage.files).count == keyspaces.count)
        stage.flush { batch in
            for keyspace in keyspaces {
                switch way {
                case .overwritten: batch.put(keyspace, key: Self.key(150), value: [])
                case .deleted: batch.delete(keyspace, key: Self.key(150))
                case .rangeDeleted:
                    batch.deleteRange(keyspace, from: Self.key(140), to: Self.key(160))
                }
            }
        }
        stage.sink(Harness.heads, Harness.messages)
        #expect(Self.holders(stage.files).isEmpty)
        let left = try stage.tree.snapshot().get(Harness.heads, key: Self.key(150))
        #expect(left == (way == .overwritten ? [] : nil))
    }
}
