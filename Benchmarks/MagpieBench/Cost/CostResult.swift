/// What a process did in a span of time.
struct CostSample: Equatable, Sendable {
    let counts: CallgrindCounts
    /// Real time, not that of the server's clock.
    let seconds: Double
}

/// What a server without messages does. Part of it follows its own clock, and part real time.
struct IdleCost: Sendable {
    /// The server's clock moved as it does after the messages of a load.
    let settling: CostSample
    /// The server's clock stood still.
    let waiting: CostSample

    /// What is left of a sample without the idle server's share.
    func excess(of sample: CostSample, in count: (CallgrindCounts) -> Int) -> Double {
        let perSecond = Double(count(waiting.counts)) / waiting.seconds
        return Double(count(sample.counts) - count(settling.counts))
            - perSecond * (sample.seconds - settling.seconds)
    }
}

/// What one message costs one program.
struct CostResult: Codable, Sendable {
    let program: String
    let version: String
    let load: CostLoad
    let encoding: CostEncoding
    let instructions: Double
    let allocations: Double

    /// `sample` holds all messages of the load.
    init(
        program: String, version: String, _ load: CostLoad, _ encoding: CostEncoding,
        _ sample: CostSample, less idle: IdleCost
    ) {
        self.program = program
        self.version = version
        self.load = load
        self.encoding = encoding
        instructions = idle.excess(of: sample, in: \.instructions) / Double(load.messages)
        allocations = idle.excess(of: sample, in: \.allocations) / Double(load.messages)
    }
}
