import Bytes

/// Workloads of `db_bench` on one store: fills first, then reads over what they left.
struct PlainRun<Engine: StorageEngine>: EngineRun {
    /// Another one over the same files may take its place.
    var engine: Engine
    let name: String
    let directory: String
    let scale: Scale
    let seed: UInt64
    let values: PlainValues
    /// Which keys are there.
    private var isPresent: [Bool]
    private var presentCount = 0

    init(engine: Engine, name: String, directory: String, scale: Scale, seed: UInt64) {
        self.engine = engine
        self.name = name
        self.directory = directory
        self.scale = scale
        self.seed = seed
        values = PlainValues(seed: seed)
        isPresent = [Bool](repeating: false, count: scale.keys)
    }

    /// Performs one workload.
    mutating func perform(_ workload: Workload) throws -> Measurement {
        switch workload {
        case .fillseq: try fill(workload, isRandom: false, round: 0)
        case .fillrandom: try fill(workload, isRandom: true, round: 1)
        case .overwrite: try fill(workload, isRandom: true, round: 2)
        case .readrandom: try look(workload, isMissing: false)
        case .readmissing: try look(workload, isMissing: true)
        case .readseq: try walk(workload, isForward: true)
        case .readreverse: try walk(workload, isForward: false)
        case .seekrandom: try seek()
        case .readwhilewriting: try lookWhileWriting()
        case .seekrandomwhilewriting: try seekWhileWriting()
        default: preconditionFailure("\(workload.rawValue) is no workload over plain rows")
        }
    }

    private mutating func fill(
        _ workload: Workload, isRandom: Bool, round: UInt64
    ) throws -> Measurement {
        var keys = PlainKeys()
        var generator = SplitMix64(seed: seed &+ round)
        var latencies = Latencies()
        let meter = Meter(directory)
        let watch = DiskWatch(directory)
        var last = Meter.now()
        for index in 0..<scale.keys {
            let number = isRandom ? generator.next() % UInt64(scale.keys) : UInt64(index)
            try keys.with(number) { try engine.put($0, values.value(index)) }
            latencies.recordLap(since: &last)
            if !isPresent[Int(number)] {
                isPresent[Int(number)] = true
                presentCount += 1
            }
        }
        try engine.drain()
        let seconds = meter.reading.seconds
        try engine.settle()
        let peak = watch.stop()
        let reading = meter.reading
        var measurement = Measurement(
            workload, name, operations: scale.keys, reading, latencies, seconds: seconds)
        let rowBytes = PlainKeys.bytes + PlainValues.bytes
        // In the log of a peer a put takes 22 bytes more than its row: the record's head of 7, the
        // batch's of 12, kind and lengths.
        let logBytes = scale.keys * (rowBytes + 22)
        measurement.noteWritten(reading, userBytes: scale.keys * rowBytes, logBytes: logBytes)
        measurement.noteSpace(directory, liveBytes: presentCount * rowBytes, peakBytes: peak)
        measurement.stalls = latencies.stalls
        return measurement
    }

    private func look(_ workload: Workload, isMissing: Bool) throws -> Measurement {
        var keys = PlainKeys(isMissing: isMissing)
        var generator = SplitMix64(seed: seed &+ 3)
        var wrong = 0
        let measurement = try closedLoop(workload, while: { $0 < scale.reads }) {
            let number = generator.next() % UInt64(scale.keys)
            let found = try keys.with(number) { try engine.get($0) }
            if (found != nil) != (isPresent[Int(number)] && !isMissing) { wrong += 1 }
        }
        guard wrong == 0 else { throw EngineError("\(name): \(wrong) look-ups answered wrongly") }
        return measurement
    }

    /// Latencies are means over 1,000 rows: a row is cheaper than a look at the clock.
    private func walk(_ workload: Workload, isForward: Bool) throws -> Measurement {
        var latencies = Latencies()
        let meter = Meter(directory)
        let blocks = engine.blockReads
        var last = Meter.now()
        var (count, bytes) = (0, 0)
        let rows = try engine.rows()
        if isForward { try rows.seekToFirst() } else { try rows.seekToLast() }
        while rows.isValid {
            count += 1
            bytes += rows.rowBytes
            if isForward { try rows.next() } else { try rows.previous() }
            if count % 1_000 == 0 {
                let now = Meter.now()
                latencies.record((now &- last) / 1_000)
                last = now
            }
        }
        let (seconds, blocksAfter) = (meter.reading.seconds, engine.blockReads)
        try engine.waitForRest()
        guard count == presentCount, bytes == count * (PlainKeys.bytes + PlainValues.bytes) else {
            throw EngineError("\(name): walked \(count) rows of \(presentCount)")
        }
        var measurement = Measurement(
            workload, name, operations: count, meter.reading, latencies, seconds: seconds)
        measurement.noteBlocks(from: blocks, to: blocksAfter)
        return measurement
    }

    private func seek() throws -> Measurement {
        var keys = PlainKeys()
        var generator = SplitMix64(seed: seed &+ 4)
        var bytes = 0
        let measurement = try closedLoop(.seekrandom, while: { $0 < scale.seeks }) {
            bytes += try seekOnce(&keys, generator.next() % UInt64(scale.keys))
        }
        guard bytes > 0 else { throw EngineError("\(name): seeks found nothing") }
        return measurement
    }

    /// A seek and 50 steps; bytes of the rows. An iterator for each seek, as in `db_bench`.
    private func seekOnce(_ keys: inout PlainKeys, _ number: UInt64) throws -> Int {
        let rows = try engine.rows()
        try keys.with(number) { try rows.seek($0) }
        var (steps, bytes) = (0, 0)
        while rows.isValid, steps < 50 {
            bytes += rows.rowBytes
            try rows.next()
            steps += 1
        }
        return bytes
    }

    // MARK: At a fixed rate

    private func lookWhileWriting() throws -> Measurement {
        let (engine, keyCount, seed) = (engine, UInt64(scale.keys), seed)
        return try whileWriting(
            .readwhilewriting,
            OpenLoop.Stream(name: "read", rate: scale.rates.reads, threads: 2) { thread in
                var keys = PlainKeys()
                var generator = SplitMix64(seed: seed &+ 40 &+ UInt64(thread))
                return { try keys.with(generator.next() % keyCount) { _ = try engine.get($0) } }
            })
    }

    private func seekWhileWriting() throws -> Measurement {
        let run = self
        let (keyCount, seed) = (UInt64(scale.keys), seed)
        return try whileWriting(
            .seekrandomwhilewriting,
            OpenLoop.Stream(name: "seek", rate: scale.rates.seeks, threads: 2) { thread in
                var keys = PlainKeys()
                var generator = SplitMix64(seed: seed &+ 50 &+ UInt64(thread))
                return { _ = try run.seekOnce(&keys, generator.next() % keyCount) }
            })
    }

    /// One thread puts drawn keys, 16 at a time, as nobody waits for them.
    private func whileWriting(
        _ workload: Workload, _ readers: OpenLoop.Stream
    ) throws -> Measurement {
        let (engine, keyCount, seed, values) = (engine, UInt64(scale.keys), seed, values)
        let burst = 16
        let writer = OpenLoop.Stream(
            name: "write", rate: scale.rates.writes, threads: 1, burst: burst
        ) { _ in
            var keys = PlainKeys()
            var generator = SplitMix64(seed: seed &+ 60)
            var index = 0
            return {
                for _ in 0..<burst {
                    try keys.with(generator.next() % keyCount) {
                        try engine.put($0, values.value(index))
                    }
                    index += 1
                }
            }
        }
        return try openLoop(
            workload, readers, beside: [writer], seconds: scale.openSeconds, unit: "reads")
    }
}
