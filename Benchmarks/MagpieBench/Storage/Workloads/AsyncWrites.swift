import Bytes
import MagpieStore
import Platform

/// Synced puts through the library's public calls, from tasks and from as many threads.
struct AsyncWrites: Sendable {
    let directory: String
    /// Of each writer in one turn.
    let puts: Int
    let seed: UInt64

    private static let writers: Int = Workload.asyncWrites.writers

    /// Threads go first and last, so that a machine which gets slower or faster favours neither.
    /// The figures are those of the tasks.
    func perform() throws -> Measurement {
        let turns = try [false, true, true, false].map { try turn(usesTasks: $0) }
        var (reading, latencies) = (Meter.Reading(), Latencies())
        for turn in turns[1...2] {
            reading.seconds += turn.reading.seconds
            reading.cpuSeconds += turn.reading.cpuSeconds
            latencies.add(turn.latencies)
        }
        let count = 2 * Self.writers * puts
        var measurement = Measurement(
            .asyncWrites, EngineKind.magpie.rawValue, operations: count, reading, latencies)
        let threadRate = Double(count) / (turns[0].reading.seconds + turns[3].reading.seconds)
        measurement.details["ops/s of threads"] = threadRate
        measurement.details["ratio to threads"] = measurement.rate / threadRate
        return measurement
    }

    /// Each turn has a new store, and so does the same work.
    private func turn(usesTasks: Bool) throws -> (reading: Meter.Reading, latencies: Latencies) {
        defer { Files.remove(directory) }
        let store = try Store(directory: directory)
        defer { store.close() }
        let scheduler = ThreadScheduler()
        let lanes = (0..<(usesTasks ? 0 : Self.writers)).map { scheduler.lane("writer-\($0)") }
        defer { for lane in lanes { lane.stop() } }
        let results = (0..<Self.writers).map { _ in Promise<Result<Latencies, any Error>>() }
        let rows = (0..<Self.writers).map(rows)
        let meter = Meter(directory)
        for (writer, result) in results.enumerated() {
            let own = rows[writer]
            if usesTasks {
                Task { result.fulfil(await Self.put(own, awaiting: store)) }
            } else {
                lanes[writer].submit { result.fulfil(Result { try Self.put(own, into: store) }) }
            }
        }
        var latencies = Latencies()
        for result in results.map({ $0.wait() }) { latencies.add(try result.get()) }
        let reading = meter.reading
        for row in rows.joined() where try store.get(row.key) != row.value {
            throw EngineError("magpie: a row that was committed is missing")
        }
        return (reading, latencies)
    }

    private typealias Row = (key: [UInt8], value: [UInt8])

    private func rows(of writer: Int) -> [Row] {
        var keys = PlainKeys()
        return (writer * puts..<(writer + 1) * puts).map { number in
            let key = keys.with(SplitMix64.mix(seed &+ UInt64(number))) { Array($0) }
            return (key, (0..<PlainValues.bytes).map { key[$0 % key.count] })
        }
    }

    private static func put(_ rows: [Row], into store: Store) throws -> Latencies {
        var (latencies, last) = (Latencies(), Meter.now())
        for row in rows {
            try store.put(row.key, value: row.value)
            latencies.recordLap(since: &last)
        }
        return latencies
    }

    private static func put(_ rows: [Row], awaiting store: Store) async -> Result<
        Latencies, any Error
    > {
        var (latencies, last) = (Latencies(), Meter.now())
        for row in rows {
            do { try await store.async.put(row.key, value: row.value) } catch {
                return .failure(error)
            }
            latencies.recordLap(since: &last)
        }
        return .success(latencies)
    }
}
