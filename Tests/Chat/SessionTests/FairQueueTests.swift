import Bytes
import Session
import Testing

@Suite struct FairQueueTests {
    @Test("Owners take turns as in a list of lists", arguments: 1...8)
    func model(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var queue = FairQueue<UInt64, Int>()
        var lines: [(owner: UInt64, items: [Int])] = []
        for step in 0..<12_000 {
            let owner = random.next() % 5
            // It fills beyond the memory that it keeps, and then runs empty.
            if random.next() % 10 < (step % 6_000 < 2_500 ? 8 : 2) {
                queue.append(step, of: owner)
                if let place = lines.firstIndex(where: { $0.owner == owner }) {
                    lines[place].items.append(step)
                } else {
                    lines.append((owner, [step]))
                }
            } else {
                let skipped: Set = random.next() % 4 == 0 ? [owner, (owner + 1) % 5] : []
                let line = lines.firstIndex { !skipped.contains($0.owner) }
                    .map { lines.remove(at: $0) }
                if let line, line.items.count > 1 {
                    lines.append((line.owner, Array(line.items.dropFirst())))
                }
                let item = queue.popFirst(skipping: skipped)
                try #require(item == line?.items.first, "seed \(seed), step \(step)")
            }
            try #require(queue.count == lines.reduce(0) { $0 + $1.items.count })
            try #require(
                queue.count(of: owner) == lines.first { $0.owner == owner }?.items.count ?? 0)
        }
    }
}
