/// Workloads on one open store.
protocol EngineRun {
    associatedtype Engine: StorageEngine

    var engine: Engine { get }
    var name: String { get }
    var directory: String { get }
}

extension EngineRun {
    /// Times one read after the other. `goesOn` is told how many are done. Processor time counts
    /// until the merges that the reads have set off are over.
    @inline(__always)
    func closedLoop(
        _ workload: Workload, while goesOn: (Int) -> Bool, _ read: () throws -> Void
    ) throws -> Measurement {
        var latencies = Latencies()
        let meter = Meter(directory)
        let blocks = engine.blockReads
        var last = Meter.now()
        var count = 0
        while goesOn(count) {
            try read()
            count += 1
            latencies.recordLap(since: &last)
        }
        let (seconds, blocksAfter) = (meter.reading.seconds, engine.blockReads)
        try engine.waitForRest()
        var measurement = Measurement(
            workload, name, operations: count, meter.reading, latencies, seconds: seconds)
        measurement.noteBlocks(from: blocks, to: blocksAfter)
        return measurement
    }

    /// Times readers beside writers, both at a fixed rate. `unit` names the reads in the results.
    func openLoop(
        _ workload: Workload, _ readers: OpenLoop.Stream, beside writers: [OpenLoop.Stream],
        seconds: Double, unit: String
    ) throws -> Measurement {
        let meter = Meter(directory)
        let watch = DiskWatch(directory)
        let outcomes = try OpenLoop(streams: [readers] + writers, seconds: seconds).wait()
        _ = watch.stop()
        let reading = meter.reading
        try engine.drain()
        var measurement = Measurement(
            workload, name, operations: outcomes[0].done, reading, outcomes[0].latencies)
        measurement.details["offered \(unit)/s"] = readers.rate
        measurement.details["share of \(unit) served"] = outcomes[0].share
        measurement.details["service p50 us"] = outcomes[0].service.summary.p50Us
        measurement.details["service p99 us"] = outcomes[0].service.summary.p99Us
        measurement.details["wake-up p99 us"] = outcomes[0].wakeUps.summary.p99Us
        measurement.details["tables written"] = Double(watch.newTableCount)
        measurement.noteWriters(outcomes[1])
        return measurement
    }
}
