extension Report {
    /// Adds one round of a storage workload, with what a reader must know of it.
    func add(_ measurement: Measurement) {
        let (workload, engine) = (measurement.workload, measurement.engine)
        add(workload.rawValue, engine, measurement.figures)
        if [.fillseq, .fillrandom, .overwrite].contains(workload) {
            note(
                "Fill rows are not alike: magpie's are synced with every turn of its log, at most "
                    + "16,384 under way, and those of a turn are gathered into one entry; the "
                    + "others' are unsynced, each its own batch, as in db_bench.")
        }
        if workload.measure == .p99 {
            note("Latencies of a row in µs, p99 count from the intended start, waking up included.")
        }
        for (name, share) in measurement.details.sorted(by: <)
        where name.hasPrefix("share of") && share < 0.99 {
            note("\(workload.rawValue), \(engine): not sustained, see its \(name).")
        }
    }
}

extension Measurement {
    fileprivate var figures: [Figure] {
        // The other workloads also run writers or merges at a fixed rate, which are no operations.
        let isPure = workload.measure == .rate && workload != .chatDedup
        let unit = workload.unit.replacing("us p99", with: "µs, p99").replacing("us ", with: "µs ")
        let common = [
            Figure("result", unit, value),
            Figure(
                isPure ? "processor time" : "processor time, with other work",
                "µs per \(workload.operation)", cpuSeconds * 1e6 / Double(max(1, operations))),
            Figure("bytes written per byte given", "bytes", writeAmplification),
            Figure("bytes written under a synced log", "bytes", loggedAmplification),
            Figure("bytes written to the device", "bytes", deviceAmplification),
            Figure("bytes of files per live byte", "bytes", spaceAmplification),
            Figure("bytes of files at the peak", "bytes", peakSpaceAmplification),
            Figure("blocks read per operation", "", blockReadsPerOperation),
            // The process holds the benchmark's texts, and what earlier engines have left.
            Figure("peak memory", "MiB", Double(peakRssBytes) / 0x1p20),
            Figure("writers' longest gap", "ms", stalls?.longestMs),
            Figure("gaps over 10 ms", "", stalls?.gapsOver10Ms),
            Figure("seconds in those gaps", "", stalls?.seconds),
        ]
        let latencies = [
            Figure("p50", "µs", latency.p50Us), Figure("p99", "µs", latency.p99Us),
            Figure("p99.9", "µs", latency.p999Us), Figure("longest", "µs", latency.maxUs),
        ]
        return common + (latency.maxUs > 0 ? latencies : [])
            + details.sorted(by: <).map { Figure(named: $0.key, $0.value) }
    }
}
