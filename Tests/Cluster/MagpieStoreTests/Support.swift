import Foundation
import LSMTree
import MagpieStore
import RecordLog
import Replication
import ShardStore
import SimulatedPlatform

typealias Rows = [[UInt8]: [UInt8]]

func temporaryPath() -> String { NSTemporaryDirectory() + "/magpie-store-" + UUID().uuidString }

/// The code of the error that `body` throws, if its message has these words.
func code(saying words: String, _ body: () throws -> Any?) -> StoreError.Code? {
    do {
        _ = try body()
        return nil
    } catch {
        return error.localizedDescription.contains(words) ? (error as? StoreError)?.code : nil
    }
}

extension Store {
    /// A store so small that a few writes cause flushes, compactions and new segments.
    static func tiny(_ disk: SimulatedFileSystem, _ path: String = "/store") throws -> Store {
        var setup = StoreSetup(memoryBudget: 0)
        setup.options.tree.sizeForNode(memtableBytes: 4000)
        setup.options.tree.blockBytes = 256
        setup.options.tree.tableBytes = 1000
        setup.options.replication.log = SegmentLogOptions(segmentBytes: 8192)
        return try Store(directory: path, setup: setup, files: disk)
    }

    func all() throws -> Rows { Rows(uniqueKeysWithValues: try snapshot().rows().rest()) }
}

extension Store.Cursor {
    func rest() throws -> [([UInt8], [UInt8])] {
        var rows: [([UInt8], [UInt8])] = []
        while let row = try next() { rows.append(row) }
        return rows
    }
}
