import Bytes
import ChatModel
import Glibc

/// One store's way through all measures, from empty.
struct PresenceRun {
    let users: Int
    /// How many refreshes there are, and how many look-ups.
    let operations: Int
    let patienceMs: Milliseconds

    /// Measures the store and closes it.
    func measure(_ store: some PresenceStore) throws -> [Figure] {
        defer { store.close() }
        func residentBytes() -> Double {
            Double(ServerMeter(servers: [store.process], directory: "/").residentBytes)
        }
        func cost(_ work: () throws -> Void) rethrows -> Double {
            let start = Self.processorNs(of: store.process)
            try work()
            return Self.processorNs(of: store.process) - start
        }
        Meter.trim()
        let empty = residentBytes()
        let everybody = (0..<UInt64(users)).lazy.map { UserID(number: $0) }
        let connect = try cost { try store.refresh(everybody) } / Double(users)
        let refreshStartMs = ExpiryWave.nowMs
        let refresh = try cost { try store.refresh(drawn(seed: 1)) } / Double(operations)
        // Moving a deadline takes about as long as a refresh. The wave allows twice that.
        let leadMs =
            2 * (ExpiryWave.nowMs - refreshStartMs) * UInt64(users / 10) / UInt64(operations)
        let lookUp = try cost { try store.lookUp(drawn(seed: 2)) } / Double(operations)
        let memory = (residentBytes() - empty) / Double(users)

        var wave = ExpiryWave(
            among: users, startMs: ExpiryWave.nowMs + 500 + leadMs, patienceMs: patienceMs)
        try store.schedule(wave)
        guard ExpiryWave.nowMs < wave.startMs else {
            throw EngineError("deadlines passed while they were set; let nothing else run")
        }
        let expiry = try cost { try store.listen(&wave) } / Double(max(1, wave.toldCount))
        guard wave.wrongCount == 0 else {
            throw EngineError("\(wave.wrongCount) expiries were early, repeated or not due")
        }
        let times = [
            ("connect", connect), ("refresh", refresh), ("look-up", lookUp), ("expiry", expiry),
        ]
        return [Figure("memory", "B per user", memory)]
            + times.map { Figure($0, "processor ns", $1) }
            + wave.figures(isPeer: !(store is MagpiePresence))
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
