import Bytes
import ChatModel
import Glibc

/// One store's way through all measures, from empty.
struct PresenceRun {
    let users: Int
    /// How many refreshes there are, and how many look-ups.
    let operations: Int
    let patienceMs: Milliseconds

    /// Measures the store and closes it. A lag that outlasted the run's patience is infinite.
    func measure(_ store: some PresenceStore) throws -> [PresenceMeasure: Double] {
        defer { store.close() }
        func residentBytes() -> Double {
            Double(ServerMeter(servers: [store.process], directory: "/").residentBytes)
        }
        func cost(_ work: () throws -> Void) rethrows -> Double {
            let start = Self.processorNs(of: store.process)
            try work()
            return Self.processorNs(of: store.process) - start
        }
        var figures: [PresenceMeasure: Double] = [:]
        Meter.trim()
        let empty = residentBytes()
        let everybody = (0..<UInt64(users)).lazy.map { UserID(number: $0) }
        figures[.connect] = try cost { try store.refresh(everybody) } / Double(users)
        let refreshStartMs = ExpiryWave.nowMs
        figures[.refresh] = try cost { try store.refresh(drawn(seed: 1)) } / Double(operations)
        // Moving a deadline takes about as long as a refresh. The wave allows twice that.
        let leadMs =
            2 * (ExpiryWave.nowMs - refreshStartMs) * UInt64(users / 10) / UInt64(operations)
        figures[.lookUp] = try cost { try store.lookUp(drawn(seed: 2)) } / Double(operations)
        figures[.memory] = (residentBytes() - empty) / Double(users)

        var wave = ExpiryWave(
            among: users, startMs: ExpiryWave.nowMs + 500 + leadMs, patienceMs: patienceMs)
        try store.schedule(wave)
        guard ExpiryWave.nowMs < wave.startMs else {
            throw EngineError("deadlines passed while they were set; let nothing else run")
        }
        figures[.expiry] = try cost { try store.listen(&wave) } / Double(max(1, wave.toldCount))
        guard wave.wrongCount == 0 else {
            throw EngineError("\(wave.wrongCount) expiries were early, repeated or not due")
        }
        let lags = wave.lagsMs.sorted()
        figures[.lagMedian] = lags.percentile(0.5)
        figures[.lagTail] = lags.percentile(0.999)
        figures[.toldInTime] = 100 * Double(lags.count { $0 <= 2_000 }) / Double(lags.count)
        figures[.longestSlice] = wave.longestSliceMs
        return figures
    }

    private func drawn(seed: UInt64) -> some Sequence<UserID> {
        (0..<UInt64(operations)).lazy.map {
            UserID(number: SplitMix64.mix(seed << 32 + $0) % UInt64(users))
        }
    }

    /// The time of all threads, user and system. The ticks in /proc are too coarse for this.
    private static func processorNs(of process: Int32) -> Double {
        var (clock, time) = (clockid_t(), timespec())
        clock_getcpuclockid(process, &clock)
        clock_gettime(clock, &time)
        return Double(time.tv_sec) * 1e9 + Double(time.tv_nsec)
    }
}
