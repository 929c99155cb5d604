import ChatModel
import Testing

@testable import ChatEngine

/// Which shard owns a slot.
@Suite("ShardMap")
struct ShardMapTests {
    @Test(
        "The shards' slots are all slots, each once, in order, and of equal number",
        arguments: Array(1...16) + [17, 31, 100, 255, 1_000, 1_024])
    func partition(count: UInt32) throws {
        let map = ShardMap(dataShards: count)
        #expect(map.all == Array(0...count) && map.slots(of: ShardMap.meta) == nil)
        #expect(map.slots(of: count + 1) == nil)
        var next: UInt16 = 0
        for shard in 1...count {
            let slots = try #require(map.slots(of: shard))
            #expect(slots.lowerBound.rawValue == next)
            let size = Int(slots.upperBound.rawValue) - Int(next) + 1
            #expect(abs(size - Slot.count / Int(count)) <= 1)
            for slot in [slots.lowerBound, slots.upperBound] {
                #expect(map.shard(of: slot) == shard, "slot \(slot.rawValue)")
            }
            next = slots.upperBound.rawValue + 1
        }
        #expect(Int(next) == Slot.count)
    }
}
