import SortedTable
import TestSupport
import Testing

/// What a scan asks the disk for before it needs it.
@Suite struct ReadAheadTests {
    private let file: MemoryFile
    private let rows: TableIterator

    /// A thousand blocks of one row each.
    init() throws {
        var maker = TableMaker(seed: 1)
        var table = ModelTable(options: TableOptions(keyspace: 1, blockBytes: 300))
        for row in 0..<1_000 {
            table.add([UInt8(row >> 8), UInt8(row & 255)], at: 1, .put, maker.bytes(300))
        }
        file = try table.file()
        rows = TableIterator(
            try TableReader.open(file: file, fileID: 7, cache: BlockCache(budgetBytes: 0)))
    }

    @Test("a long scan has asked for each block, in few calls", arguments: [true, false])
    func longScan(isForward: Bool) throws {
        try isForward ? rows.seekToFirst() : rows.seekToLast()
        var unasked = 0
        while let offset = rows.blockOffset {
            if !file.prefetched.contains(where: { $0.contains(offset) }) { unasked += 1 }
            try isForward ? rows.next() : rows.previous()
        }
        #expect(unasked <= 8 && file.prefetched.count < 20)
        #expect(file.prefetched.reduce(0) { $0 + $1.count } <= file.bytes.count)
    }

    @Test("blocks that a scan passes by are not asked for")
    func passedBlocks() throws {
        rows.passedSequence = 1
        try rows.seekToFirst()
        #expect(!rows.isValid && file.prefetched.isEmpty)
    }

    @Test("seeks that are followed by a few steps ask for nothing")
    func shortScans() throws {
        for row in stride(from: 0, to: 250, by: 10) {
            try [1, UInt8(row)].withUnsafeBytes { try rows.seek(userKey: $0, trailer: .max) }
            for _ in 0..<5 { try rows.next() }
        }
        #expect(file.prefetched.isEmpty)
    }
}
