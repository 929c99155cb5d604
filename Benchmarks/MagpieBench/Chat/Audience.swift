import NIOCore

/// The connections of a scene's people, and the open loop that makes them write: each message is
/// sent when it is due, whatever has become of those before it. Nothing is sent twice.
///
/// `connect`, `perform` and `close` block the command's thread. All stored variables are touched
/// on `loop` only.
final class Audience: @unchecked Sendable {
    /// What a run of messages left behind.
    struct Outcome: Sendable {
        let tally: Tally
        /// How long after their time the messages were sent.
        let lateness: Latencies
        /// The last refusal or broken connection.
        let error: String?
    }

    /// A server that is silent for so long has lost what is outstanding.
    static let patienceSeconds: UInt64 = 10
    private static let connectingMax = 64

    private let server: any ChatServer
    private let scene: Scene
    private let loop: any EventLoop
    private var links: [Link] = []
    private var opened = 0
    private var heartbeat: RepeatedTask?
    private var tally: Tally?
    private var lateness = Latencies()
    private var nextNumber: UInt64 = 1
    private var error: String?

    init(_ server: any ChatServer, _ scene: Scene, on loop: any EventLoop) {
        self.server = server
        self.scene = scene
        self.loop = loop
    }

    /// Returns when everybody is signed in. The first comes alone, and so creates the room.
    func connect() throws {
        loop.execute { [self] in
            dial()
            // Magpie closes a socket after 90 seconds of silence.
            heartbeat = loop.scheduleRepeatedTask(initialDelay: .seconds(60), delay: .seconds(60)) {
                [self] _ in for link in links { link.keepAlive() }
            }
        }
        var count = 0
        while count < scene.connections {
            let before = count
            let isMoving = try Pause.until(30) {
                count = try connected()
                return count > before
            }
            guard isMoving else { throw EngineError("only \(count) connections could sign in") }
        }
    }

    /// How many have signed in; throws if a connection has broken.
    func connected() throws -> Int {
        let (count, error) = try loop.submit { (self.opened, self.error) }.wait()
        if let error { throw EngineError("after \(count) sign-ins: \(error)") }
        return count
    }

    /// Sends for `seconds`, and returns a second after everything has arrived or nothing does any
    /// more. In that second, repeats still count and the server does what it has put off.
    func perform(rate: Int, seconds: Double) throws -> Outcome {
        let count = UInt64(max(1, (Double(rate) * seconds).rounded()))
        loop.execute { [self] in
            lateness = Latencies()
            let start = Meter.now() + 20_000_000
            tally = Tally(scene, numbers: nextNumber..<nextNumber + count, rate: rate, start: start)
            sendDue()
        }
        Pause.seconds(seconds)
        while try loop.submit({ self.outcome }).wait() == nil { Pause.milliseconds(100) }
        Pause.seconds(1)
        guard let outcome = try loop.submit({ self.outcome }).wait() else {
            throw EngineError("messages arrived after \(Self.patienceSeconds) seconds of silence")
        }
        return outcome
    }

    func close() {
        try? loop.submit { [self] in
            heartbeat?.cancel()
            for link in links { link.close() }
            links = []
        }.wait()
    }

    private func sendDue() {
        while tally?.numbers.contains(nextNumber) == true, let due = tally?.due(nextNumber) {
            let now = Meter.now()
            guard due <= now else {
                loop.scheduleTask(in: .nanoseconds(Int64(due - now))) { self.sendDue() }
                return
            }
            lateness.record(now - due)
            links[scene.sender(of: nextNumber)].send(nextNumber)
            nextNumber += 1
        }
    }

    /// Nil while the run lasts.
    private var outcome: Outcome? {
        guard let tally, nextNumber == tally.numbers.upperBound else { return nil }
        let since = max(tally.lastHeard, tally.due(nextNumber))
        let isGivenUp = Meter.now() > since + Self.patienceSeconds * 1_000_000_000
        guard tally.lost == 0 || isGivenUp else { return nil }
        return Outcome(tally: tally, lateness: lateness, error: error)
    }

    private func dial() {
        let person = links.count % scene.people
        links.append(server.makeLink(person) { [self] in heard($0, from: person) })
    }

    private func heard(_ event: LinkEvent, from person: Int) {
        switch event {
        case .opened:
            opened += 1
            while links.count < min(scene.connections, opened + Self.connectingMax) { dial() }
        case .delivered(let number): tally?.deliver(number, to: person, at: Meter.now())
        case .acknowledged: break
        case .refused(let number, let reason):
            tally?.refuse(number, at: Meter.now())
            error = reason
        case .closed(let reason): error = reason
        }
    }
}
