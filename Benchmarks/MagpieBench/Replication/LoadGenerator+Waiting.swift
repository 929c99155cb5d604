import NIOCore
import NIOPosix

// What the command's thread asks of a generator. All of it blocks that thread.
extension LoadGenerator {
    /// The load has a thread of its own, so that other calls to the server do not delay it.
    private static let thread: any EventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).any()

    /// Runs `body` once all connections may send, and closes them afterwards.
    static func connected<Value>(
        to source: any LinkSource, connections: Int, _ body: (LoadGenerator) throws -> Value
    ) throws -> Value {
        let generator = LoadGenerator(source, on: thread, connections: connections)
        defer { try? generator.ask { $0.close() } }
        try generator.ask { $0.open() }
        var most = 0
        while most < connections {
            let before = most
            let isMoving = try Pause.until(30) {
                most = try max(most, generator.ask { $0.openCount })
                return most > before
            }
            guard isMoving else {
                let reason = try generator.ask { $0.window.reason }
                throw EngineError("only \(most) of \(connections) connections opened. \(reason)")
            }
        }
        return try body(generator)
    }

    /// Runs `body` on the generator's loop.
    func ask<Value: Sendable>(_ body: @escaping @Sendable (LoadGenerator) -> Value) throws -> Value
    {
        try loop.submit { body(self) }.wait()
    }

    // MARK: The closed loop

    /// How many messages were sent so far, with those in flight.
    func sent() throws -> Int { try ask { Int($0.lastNumber) } }

    /// What was acknowledged while `body` ran, and how long that took.
    func measure(_ body: () throws -> Void) throws -> (Window, seconds: Double) {
        try ask { $0.beginWindow() }
        let start = Meter.now()
        try body()
        let window = try ask { $0.window }
        guard window.acknowledged > 0 else {
            throw EngineError("no message was acknowledged. \(window.reason)")
        }
        return (window, Double(Meter.now() - start) / 1e9)
    }

    /// Waits until the current window has seen an acknowledgement.
    func awaitAcknowledgement() throws {
        guard try !Pause.until(60, { try ask { $0.window.acknowledged > 0 } }) else { return }
        throw EngineError(
            "no message was acknowledged in a minute. \(try ask { $0.window.reason })")
    }

    /// Sends nothing new; false unless everything is acknowledged within so many seconds.
    func drain(within seconds: Int) throws -> Bool {
        try ask { $0.stopIssuing() }
        return try Pause.until(seconds) { try ask { $0.unanswered.isEmpty } }
    }

    // MARK: The open loop

    /// Sends these messages, and returns a second after everything has arrived or nothing does any
    /// more. In that second, repeats still count and the server does what it has put off.
    ///
    /// A trial only asks whether the messages are on time. It ends as soon as they cannot be, so
    /// that no long backlog builds up.
    func perform(
        _ scene: Scene, numbers: Range<UInt64>, rate: Int, isTrial: Bool = false,
        interlude: Interlude? = nil
    ) throws -> Tally {
        try ask {
            $0.beginWindow()
            let start = Meter.now() + 100_000_000
            $0.start(Tally(scene, numbers: numbers, rate: rate, start: start), interlude: interlude)
        }
        while try !ask({ $0.tally?.isOver(at: Meter.now(), isTrial: isTrial) ?? true }) {
            Pause.milliseconds(100)
        }
        if !isTrial { Pause.seconds(1) }
        guard let tally = try ask({ $0.endPlan() }) else {
            preconditionFailure("only one plan runs at a time")
        }
        return tally
    }
}
