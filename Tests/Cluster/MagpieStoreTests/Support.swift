import Bytes
import Foundation
import LSMTree
import MagpieStore
import Platform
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

extension StoreSetup {
    /// So small that a few writes cause flushes, compactions and new segments.
    static var tiny: StoreSetup {
        var setup = StoreSetup(memoryBudget: 0)
        setup.options.tree.sizeForNode(memtableBytes: 4000)
        setup.options.tree.blockBytes = 256
        setup.options.tree.tableBytes = 1000
        setup.options.replication.log = SegmentLogOptions(segmentBytes: 8192)
        return setup
    }
}

extension Store {
    static func tiny(_ disk: SimulatedFileSystem, _ path: String = "/store", mode: Mode = .create)
        throws -> Store
    {
        try Store(directory: path, mode: mode, setup: .tiny, files: disk)
    }
}

extension Store.Readable {
    func all() throws -> Rows { Rows(uniqueKeysWithValues: try rows().rest()) }
}

extension Store.Cursor {
    func rest() throws -> [([UInt8], [UInt8])] {
        var rows: [([UInt8], [UInt8])] = []
        while let row = try next() { rows.append(row) }
        return rows
    }
}

struct Dice {
    var generator: SplitMix64

    mutating func below(_ limit: UInt64) -> Int { Int(generator.next() % limit) }
    mutating func key() -> [UInt8] { (0..<below(4)).map { _ in [0, 1, 97, 254, 255][below(5)] } }
    mutating func value() -> [UInt8] { (0..<below(80)).map { _ in UInt8(below(256)) } }
}

func isInside(_ key: [UInt8], _ lower: [UInt8], _ upper: [UInt8]?) -> Bool {
    !key.lexicographicallyPrecedes(lower) && upper.map(key.lexicographicallyPrecedes) != false
}

func number(_ bytes: [UInt8]?) -> Int { Int(String(decoding: bytes ?? [], as: UTF8.self)) ?? 0 }

/// Holds up the syncs of a store's log until it is opened.
final class SyncGate: Sendable {
    private let opened = Latch()

    init(_ disk: SimulatedFileSystem) {
        disk.onOperation { [opened] event in
            guard event.operation == .sync, event.path.hasSuffix(".log") else { return }
            opened.wait()
        }
    }

    func open() { opened.countDown() }
}

/// Suspends until a latch is open.
func opening(of latch: Latch) async throws { try await Blocking.run { latch.wait() } }
