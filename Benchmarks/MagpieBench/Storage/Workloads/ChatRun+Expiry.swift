import Bytes
import Synchronization

/// Three of ten conversations are dropped; what they leave behind.
extension ChatRun {
    /// What was dropped.
    private struct Dropped {
        /// Conversations in the order of their keys.
        let order: [Int]
        /// Places in `order`.
        let places: [Int]
        let isDropped: [Bool]
        /// Bytes of their entries and dedup rows.
        let bytes: Int
        let seconds: Double
    }

    private func drop() throws -> Dropped {
        var generator = SplitMix64(seed: seed &+ 13)
        let prefixes = (0..<scale.conversations).map { ConversationName(number: $0).prefix }
        let order = prefixes.indices.sorted { prefixes[$0].lexicographicallyPrecedes(prefixes[$1]) }
        let places = order.indices.shuffled(using: &generator).prefix(order.count * 3 / 10)
        var isDropped = [Bool](repeating: false, count: order.count)
        let start = Meter.now()
        for place in places {
            isDropped[order[place]] = true
            try engine.drop(ConversationName(number: order[place]))
        }
        try engine.drain()
        let bytes = places.reduce(0) { $0 + loadedBytes[order[$1]] }
        liveBytes.subtract(bytes, ordering: .relaxed)
        return Dropped(
            order: order, places: Array(places), isDropped: isDropped, bytes: bytes,
            seconds: Double(Meter.now() - start) / 1e9)
    }

    /// 50 rows forward from the first key of a conversation that is gone: they are its neighbours',
    /// and between lies what was dropped. Right after the drop, before anything is compacted.
    func scanDropped() throws -> Measurement {
        let dropped = try drop()
        var generator = SplitMix64(seed: seed &+ 14)
        for _ in 0..<min(100, dropped.places.count) {
            try verify(
                dropped, dropped.places[Int(generator.next() % UInt64(dropped.places.count))])
        }
        let scans = max(10, scale.pages / 8)
        var rows = 0
        var measurement = try closedLoop(.chatExpiry, while: { $0 < scans }) {
            let place = dropped.places[Int(generator.next() % UInt64(dropped.places.count))]
            try engine.scan(from: ConversationName(number: dropped.order[place]), rows: 50) { _ in
                rows += 1
            }
        }
        measurement.details["rows a page"] = Double(rows) / Double(scans)
        measurement.details["ms to drop"] = dropped.seconds * 1_000
        return measurement
    }

    /// The rows of a scan are those of the next conversations that are there, and no others.
    private func verify(_ dropped: Dropped, _ place: Int) throws {
        var expected: [[UInt8]] = []
        var next = place
        while expected.count < 50, next < dropped.order.count {
            let number = dropped.order[next]
            if !dropped.isDropped[number] {
                let count = min(
                    Int(sequences[number].load(ordering: .relaxed)), 50 - expected.count)
                expected += repeatElement(ConversationName(number: number).prefix, count: count)
            }
            next += 1
        }
        var found: [[UInt8]] = []
        try engine.scan(from: ConversationName(number: dropped.order[place]), rows: 50) { key in
            found.append([UInt8](key.prefix(ConversationName.bytes)))
        }
        guard found == expected else {
            throw EngineError("\(name): a scan beside dropped conversations has wrong rows")
        }
    }

    /// Times the work that makes the tables smaller by nine tenths of the share that is dropped:
    /// the drop, a flush with the merges that follow unasked, and a compaction if those fall short.
    func awaitSpace() throws -> Measurement {
        let before = Double(Meter.tableBytes(directory))
        let meter = Meter(directory)
        let dropped = try drop()
        let left = liveBytes.load(ordering: .relaxed)
        let due = before * 0.9 * Double(dropped.bytes) / Double(max(1, dropped.bytes + left))
        func shareBack() -> Double {
            min(1, max(0, (before - Double(Meter.tableBytes(directory))) / max(1, due)))
        }
        var start = Meter.now()
        var seconds = dropped.seconds + Double(try engine.settle() - start) / 1e9
        let unasked = shareBack()
        if unasked < 1 {
            start = Meter.now()
            try engine.compact()
            seconds += Double(try engine.waitForRest() - start) / 1e9
        }
        let (reading, isBack) = (meter.reading, shareBack() == 1)
        var measurement = Measurement(
            .chatExpirySpace, name, operations: isBack ? dropped.bytes : 0, reading,
            seconds: seconds)
        if isBack { measurement.details["seconds until back"] = seconds }
        measurement.details["share back unasked"] = unasked
        measurement.details["bytes written per byte dropped"] =
            Double(reading.writtenBytes) / Double(max(1, dropped.bytes))
        return measurement
    }
}
