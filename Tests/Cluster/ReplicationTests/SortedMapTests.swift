import Bytes
import Replication
import Testing

struct SortedMapTests {
    @Test("It agrees with a dictionary, and keeps its keys in order")
    func model() {
        var random = SplitMix64(seed: 1)
        var (map, model) = (SortedMap<UInt64, Int>(), [UInt64: Int]())
        for step in 0..<1_000 {
            let key = random.next() % 20
            switch random.next() % 3 {
            case 0:
                map.set(step, for: key)
                model[key] = step
            case 1:
                let place = map.place(of: key, default: 0)
                map[at: place] += 1
                model[key, default: 0] += 1
            default:
                let removed = (map.remove(key), model.removeValue(forKey: key))
                #expect(removed.0 == removed.1)
            }
            #expect(map[key] == model[key] && map.keys == model.keys.sorted())
            #expect(map.values == map.keys.compactMap { model[$0] })
        }
    }
}
