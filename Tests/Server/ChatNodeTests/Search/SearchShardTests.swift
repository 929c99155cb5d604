import ChatModel
import Platform
import Simulation
import Testing

@testable import ChatSearch

@Suite struct SearchShardTests {
    @Test("After a crash, an index is made anew unless it has just the shards that the tables have")
    func followsVacancies() throws {
        let files = SimulatedFileSystem()
        func start(hasChild: Bool) throws -> SearchShard {
            var position = IndexedPosition(founder: 1)
            position[1] = 5
            position[2] = hasChild ? 9 : 0
            let index = SearchShard(
                1, slots: Slot(rawValue: 0)...Slot(rawValue: 9), directory: "/search", files: files,
                position: position, vacant: hasChild ? [] : [2], tailEventsMax: 8,
                tailBytesMax: 1 << 20)
            try index.open()
            return index
        }
        for hasChild in [true, false, true] {
            let index = try start(hasChild: hasChild)
            #expect(index.isScanning)
            index.scanned(upTo: nil)
            try index.commit()
            #expect(try start(hasChild: hasChild).isWhole)
        }
    }

    @Test("A view from before a shard was dropped learns when its files are deleted")
    func outdatesViews() throws {
        let index = SearchShard(
            1, slots: Slot(rawValue: 0)...Slot(rawValue: 9), directory: "/search",
            files: SimulatedFileSystem(), position: IndexedPosition(founder: 1), vacant: [],
            tailEventsMax: 8, tailBytesMax: 1 << 20)
        try index.open()
        let before = index.current
        index.drop(1)
        let between = index.current
        #expect(!before.life.isOver)
        try index.open()
        #expect(before.life.isOver && between.life.isOver)
        #expect(!index.current.life.isOver)
    }
}
