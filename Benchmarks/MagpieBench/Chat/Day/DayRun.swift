import NIOCore

/// Plays the working day on one server: at the fixed pace for its cost, and then at others to find
/// the highest at which it is on time.
struct DayRun {
    /// The fixed pace lasts so many times as long as a trial.
    private static let trialsPerDay: Double = 3
    /// A trial's messages have numbers from this multiple of its pace on, so that it is the same
    /// for all engines, whichever trials they have had before.
    private static let numbersPerPace: UInt64 = 100_000_000

    let options: ChatCommand
    let engine: String
    let scene: Scene
    let server: any ChatServer
    let office: Office
    let meter: () -> ServerMeter
    let progress: Progress
    let report: Report

    func perform() throws {
        try LoadGenerator.connected(to: office, connections: scene.connections) { load in
            let pings = try load.ask { [office] in office.startPinging(on: $0.loop) }
            defer { pings.cancel() }
            let (tally, figures) = try measureCost(load)
            report.add("working day", engine, try findHighestPace(load, after: tally) + figures)
        }
    }

    private func measureCost(_ load: LoadGenerator) throws -> (Tally, [Figure]) {
        let pace = options.day.pace
        progress.note("\(engine), day: \(pace) messages a second")
        rest()
        let warmUp = try play(load, from: 1, pace: pace, seconds: options.warmUp)
        rest()
        _ = try load.ask { [office] _ in office.takeHeard() }
        let (before, start) = (meter(), Meter.now())
        let tally = try play(
            load, from: warmUp.numbers.upperBound, pace: pace,
            seconds: Self.trialsPerDay * options.seconds)
        rest()
        let seconds = Double(Meter.now() - start) / 1e9
        let usage = ServerUsage(from: before, to: meter(), seconds: seconds)
        let (heard, window) = try load.ask { [office] in (office.takeHeard(), $0.window) }
        let archive = tally.compare(
            archived: try server.archived(last: tally.numbers.upperBound - 1))
        let counts = [
            Figure("on time", "%", 100 * tally.onTimeShare), tally.latenessFigure,
            Figure("pace", count: pace), Figure("people", count: scene.people),
            Figure("sent", count: tally.numbers.count), Figure("errors", count: window.errors),
            Figure("lost", count: tally.lost), Figure("deliveries", count: tally.deliveries),
            Figure("missing in the archive", count: archive.missing),
            Figure("repeated in the archive", count: archive.repeated),
        ]
        let signals = DayClient.Signal.allCases.map {
            Figure("\($0) received", count: heard[$0] ?? 0)
        }
        let costs = usage.figures(per: "message", count: tally.numbers.count)
        return (tally, costs + tally.latencies.figures + counts + signals)
    }

    private func findHighestPace(_ load: LoadGenerator, after first: Tally) throws -> [Figure] {
        var search = PaceSearch(in: options.day.lowestPace...options.day.highestPace)
        var (tally, isGeneratorLate) = (first, false)
        while true {
            search.note(tally.rate, hasPassed: tally.isOnTime)
            // The generator reads on the thread on which it sends. If it has used up half of the
            // deadline before a message has left, the trial says little about the server.
            if !tally.isOnTime {
                isGeneratorLate = tally.lateness.summary.p99Us * 2_000 > Double(Tally.deadline)
            }
            guard let pace = search.next else { break }
            let outcome = tally.isOnTime ? "on time" : "late"
            progress.note("\(engine), day: \(outcome) at \(tally.rate) a second; trying \(pace)")
            rest()
            tally = try play(
                load, from: UInt64(pace) * Self.numbersPerPace, pace: pace,
                seconds: options.seconds, isTrial: true)
        }
        if let failed = search.failed, isGeneratorLate {
            report.note(
                "\(engine): the load generator itself was late at \(failed)/s, so the server's "
                    + "highest pace may be higher.")
        } else if search.failed == nil {
            report.note("\(engine) is on time at --highest-pace, and was not tried above it.")
        } else if search.passed == nil {
            report.note("\(engine) is late even at --lowest-pace, so its highest pace counts as 0.")
        }
        return [
            Figure("highest pace", "messages/s", Double(search.passed ?? 0)),
            Figure("load generator was the limit", count: isGeneratorLate ? 1 : 0),
        ]
    }

    /// Plays whole cycles of the script, for at least so many seconds.
    private func play(
        _ load: LoadGenerator, from first: UInt64, pace: Int, seconds: Double, isTrial: Bool = false
    ) throws -> Tally {
        let cycles = max(1, (Double(pace) * seconds / Double(WorkingDay.cycle)).rounded(.up))
        let numbers = first..<first + UInt64(cycles) * UInt64(WorkingDay.cycle)
        let tally = try load.perform(scene, numbers: numbers, rate: pace, isTrial: isTrial) {
            [office] in office.act(after: $0, load)
        }
        let window = try load.ask { $0.window }
        if window.errors > 0 {
            report.note("\(engine) at \(pace)/s, errors: \(window.errors); last: \(window.reason)")
        }
        return tally
    }

    /// Waits until the server has worked off its backlog. Pings go on meanwhile.
    private func rest() { ServerMeter.waitUntilQuiet(over: 0.5, meter) }
}
