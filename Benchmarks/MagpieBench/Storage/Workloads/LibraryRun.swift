import Bytes

/// Stores that are used as small programs use them. Each workload has a new one.
struct LibraryRun<Engine: StorageEngine> {
    let kind: EngineKind
    let open: (EngineSetup) throws -> Engine
    let directory: String
    let scale: Scale.Library
    let seed: UInt64

    /// Performs one workload.
    func perform(_ workload: Workload) throws -> Measurement {
        defer { Files.remove(directory) }
        switch workload {
        case .quietStore: return try twice(quietStore)
        case .shortRuns: return try twice(shortRuns)
        case .queue: return try withStore(queue)
        case .deletes: return try withStore(deletes)
        case .asyncWrites:
            return try AsyncWrites(directory: directory, puts: scale.puts, seed: seed).perform()
        default: preconditionFailure("\(workload.rawValue) is no workload of the library")
        }
    }

    private var setup: EngineSetup {
        EngineSetup(directory: directory, layout: .plain, budget: .library)
    }

    private func withStore<Value>(_ body: (Engine) throws -> Value) throws -> Value {
        let engine = try open(setup)
        defer { engine.close() }
        return try body(engine)
    }

    // MARK: Few writes to a filled store

    /// The figures are those of a store that was compacted after its fill. Without that, the first
    /// few rows can set off a merge that the fill has left to do, whose size depends on where the
    /// fill happened to end. Programs meet that case too, so its bytes stand beside the others.
    private func twice(_ measure: (_ isCompacted: Bool) throws -> Measurement) throws -> Measurement
    {
        let uncompacted = try measure(false)
        Files.remove(directory)
        var measurement = try measure(true)
        measurement.details["kB written if the fill is not compacted"] = uncompacted.value
        return measurement
    }

    private func quietStore(isCompacted: Bool) throws -> Measurement {
        let engine = try open(setup)
        defer { engine.close() }
        let added = try fill(engine, isCompacted: isCompacted, adding: 3 * scale.flushes)
        let meter = Meter(directory)
        for (place, row) in added.enumerated() {
            try commit(row, to: engine)
            if place % 3 == 2 { try engine.settle() }
        }
        let reading = meter.reading
        var measurement = Measurement(
            .quietStore, kind.rawValue, operations: scale.flushes, reading)
        note(reading, added, in: &measurement)
        try verify(added, in: engine)
        return measurement
    }

    /// A run waits for nothing but its own calls, and the figures are of what the last one leaves.
    private func shortRuns(isCompacted: Bool) throws -> Measurement {
        let added = try withStore { try fill($0, isCompacted: isCompacted, adding: scale.runs) }
        var latencies = Latencies()
        let meter = Meter(directory)
        var last = Meter.now()
        for row in added {
            try withStore { try commit(row, to: $0) }
            latencies.recordLap(since: &last)
        }
        let reading = meter.reading
        var measurement = Measurement(
            .shortRuns, kind.rawValue, operations: scale.runs, reading, latencies)
        note(reading, added, in: &measurement)
        measurement.details["ms of the slowest run"] = measurement.latency.maxUs / 1_000
        try withStore { try verify(added, in: $0) }
        return measurement
    }

    /// Fills the store in random order, and returns small rows whose keys lie among its own.
    private func fill(_ engine: Engine, isCompacted: Bool, adding count: Int) throws -> [Row] {
        var generator = SplitMix64(seed: seed &+ 70)
        let numbers = (0..<scale.rows).shuffled(using: &generator)
        try LargeRows.fill(engine, numbers: numbers, seed: seed)
        if isCompacted { try engine.settleAndCompact() }
        var keys = PlainKeys(isMissing: true)
        return numbers.prefix(count).map { number in
            let value = (0..<100).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
            return (keys.with(UInt64(number)) { Array($0) }, value)
        }
    }

    private typealias Row = (key: [UInt8], value: [UInt8])

    private func commit(_ row: Row, to engine: Engine) throws {
        try row.key.withUnsafeBytes { key in
            try row.value.withUnsafeBytes { try engine.commit(key, $0) }
        }
    }

    private func note(_ reading: Meter.Reading, _ added: [Row], in measurement: inout Measurement) {
        let addedBytes = added.reduce(0) { $0 + $1.key.count + $1.value.count }
        measurement.details["kB written"] = Double(reading.writtenBytes) / 1_000
        measurement.details["tables"] = Double(Meter.tables(in: directory).count)
        measurement.noteSpace(
            directory, liveBytes: scale.rows * LargeRows.bytes + addedBytes, peakBytes: 0)
    }

    private func verify(_ added: [Row], in engine: Engine) throws {
        for row in added where try row.key.withUnsafeBytes(engine.get) != row.value.count {
            throw EngineError("\(kind.rawValue): a row that was committed is missing")
        }
    }

    // MARK: Deleted rows

    /// Each job is deleted when the next is there, so one row is live. Nothing is flushed.
    private func queue(_ engine: Engine) throws -> Measurement {
        func key(_ job: Int) -> [UInt8] {
            Array("q/".utf8) + withUnsafeBytes(of: UInt64(job).bigEndian) { Array($0) }
        }
        func put(_ job: Int) throws {
            try key(job).withUnsafeBytes { try engine.put($0, $0) }
        }
        try put(0)
        let first = try findHead(engine, bytes: 2 * key(0).count)
        for job in 1...scale.jobs {
            try put(job)
            try key(job - 1).withUnsafeBytes(engine.delete)
        }
        var last = try findHead(engine, bytes: 2 * key(0).count)
        last.details["us per look at first"] = first.latency.p50Us
        last.details["times the cost at first"] = last.latency.p50Us / first.latency.p50Us
        let rows = try engine.rows()
        try rows.seekToFirst()
        try rows.next()
        guard !rows.isValid else { throw EngineError("\(kind.rawValue): a job is left over") }
        return last
    }

    /// Looks for the first row a hundred times, and then times further looks: a thousand, or those
    /// of a tenth of a second, but at least ten.
    private func findHead(_ engine: Engine, bytes: Int) throws -> Measurement {
        func look() throws {
            let rows = try engine.rows()
            try rows.seekToFirst()
            guard rows.isValid, rows.rowBytes == bytes else {
                throw EngineError("\(kind.rawValue): the queue has no head")
            }
        }
        try engine.drain()
        let start = Meter.now()
        for _ in 0..<100 { try look() }
        let earlyMs = Double(Meter.now() - start) / 1e6
        var (latencies, count) = (Latencies(), 0)
        let meter = Meter(directory)
        var last = Meter.now()
        let end = last + 100_000_000
        while count < 10 || count < 1_000 && last < end {
            try look()
            count += 1
            latencies.recordLap(since: &last)
        }
        var measurement = Measurement(
            .queue, kind.rawValue, operations: count, meter.reading, latencies)
        measurement.details["us per look"] = measurement.latency.p50Us
        measurement.details["ms for the hundred looks before"] = earlyMs
        return measurement
    }

    /// After the deletes, the store gets no call that could start a flush or a compaction.
    private func deletes(_ engine: Engine) throws -> Measurement {
        let (count, tenth) = (2 * scale.rows, 2 * scale.rows / 10)
        try LargeRows.fill(engine, numbers: 0..<count, seed: seed)
        var keys = PlainKeys()
        func key(_ number: Int) -> [UInt8] { keys.with(UInt64(number)) { Array($0) } }
        let meter = Meter(directory)
        let start = Meter.now()
        for lower in stride(from: 0, to: count, by: tenth) {
            try engine.deleteRange(from: key(lower), to: key(lower + tenth * 9 / 10))
        }
        let liveBytes = tenth * LargeRows.bytes
        func isBack() -> Bool { Meter.tableBytes(directory) <= 2 * liveBytes }
        if kind.hasTimers { _ = Pause.until(scale.spaceSeconds, isBack) }
        let seconds = Double(try engine.waitForRest() - start) / 1e9
        let reading = meter.reading
        var measurement = Measurement(
            .deletes, kind.rawValue, operations: 10, reading, seconds: seconds)
        measurement.noteSpace(directory, liveBytes: liveBytes, peakBytes: 0)
        measurement.details["kB written"] = Double(reading.writtenBytes) / 1_000
        if isBack() { measurement.details["seconds until back"] = seconds }
        let rows = try engine.rows()
        var left = 0
        try rows.seekToFirst()
        while rows.isValid {
            left += rows.rowBytes
            try rows.next()
        }
        guard left == liveBytes else {
            throw EngineError("\(kind.rawValue): the deletes left \(left) bytes, not \(liveBytes)")
        }
        return measurement
    }
}
