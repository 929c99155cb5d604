import NIOCore

/// Makes the connections of a ``LoadGenerator``, on its event loop.
protocol LinkSource: AnyObject {
    /// The connection number `index` of a run, after `attempt` earlier ones have ended.
    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link
}

/// Sends numbered messages over the links of any engine, and dials again when a link breaks.
///
/// In a *closed loop*, each of some *slots* sends its next message when its last one is
/// acknowledged. Slots are dealt to the connections in turn. A message is repeated under its number
/// when its connection breaks, when it is refused, and when nothing was heard of it for a while.
///
/// In an *open loop*, each message is sent when its ``Tally`` says that it is due, whatever has
/// become of those before it. Nothing is sent twice.
///
/// All stored variables are touched on `loop` only; the constants are not changed.
final class LoadGenerator: @unchecked Sendable {
    /// What a window of time saw.
    struct Window: Sendable {
        var acknowledged: Int = 0
        var latencies: Latencies = Latencies()
        /// Refusals and breaks of connections, and one of the reasons.
        var errors: Int = 0
        var reason: String = ""
    }

    /// How long nothing was acknowledged, in nanoseconds.
    struct Gaps: Sendable {
        /// The longest wait of any one slot.
        var slot: UInt64 = 0
        /// The longest time in which no slot at all was served.
        var all: UInt64 = 0
    }

    /// Runs on `loop`, halfway between the message with this number and the next.
    typealias Interlude = @Sendable (UInt64) -> Void

    private struct Message {
        let slot: Int
        let firstSent: UInt64
        var lastSent: UInt64
    }

    private struct Line {
        var link: Link?
        var isOpen: Bool = false
        var attempt: Int = 0
        /// The messages that became due while it was not open.
        var outbox: [UInt64] = []
    }

    private static let connectingMax: Int = 64

    let loop: any EventLoop
    let connections: Int
    private let source: any LinkSource
    private var lines: [Line] = []
    private var timers: [RepeatedTask] = []
    private var isClosed: Bool = false
    private(set) var window: Window = Window()
    /// How many connections may send.
    private(set) var openCount: Int = 0

    private var messages: [UInt64: Message] = [:]
    private var isIssuing: Bool = false
    private var gaps: Gaps = Gaps()
    private var lastOfSlot: [UInt64] = []
    private var lastOfAll: UInt64 = 0
    /// The number of the closed loop's last message.
    private(set) var lastNumber: UInt64 = 0

    /// The plan of the open loop, while it runs.
    private(set) var tally: Tally?
    private var interlude: Interlude?

    init(_ source: any LinkSource, on loop: any EventLoop, connections: Int) {
        self.source = source
        self.loop = loop
        self.connections = connections
    }

    // MARK: Connections

    /// Begins to connect. The first connection comes alone, and so can create a room.
    func open() {
        addLine()
        // Magpie closes a socket after 90 seconds of silence.
        every(.seconds(60)) { for line in self.lines { line.link?.keepAlive() } }
    }

    /// Drops a connection and dials at once, as a device does that has changed its network.
    func reconnect(_ index: Int) {
        guard lines[index].isOpen else { return }
        lines[index].link?.close()
        hangUp(index)
        dial(index)
    }

    /// Ends all connections.
    func close() {
        isClosed = true
        for timer in timers { timer.cancel() }
        for line in lines { line.link?.close() }
        for index in lines.indices { hangUp(index) }
    }

    /// A window begins.
    func beginWindow() { window = Window() }

    private func every(_ delay: TimeAmount, _ body: @escaping @Sendable () -> Void) {
        timers.append(loop.scheduleRepeatedTask(initialDelay: delay, delay: delay) { _ in body() })
    }

    private func addLine() {
        lines.append(Line())
        dial(lines.count - 1)
    }

    private func dial(_ index: Int) {
        guard !isClosed else { return }
        lines[index].link = source.makeLink(index, attempt: lines[index].attempt, on: loop) {
            self.heard($0, index)
        }
    }

    private func hangUp(_ index: Int) {
        if lines[index].isOpen { openCount -= 1 }
        lines[index] = Line(attempt: lines[index].attempt + 1, outbox: lines[index].outbox)
    }

    private func heard(_ event: LinkEvent, _ index: Int) {
        switch event {
        case .acknowledged(let number): acknowledge(number)
        case .delivered(let number): tally?.deliver(number, to: index, at: Meter.now())
        case .refused(let number, let reason):
            note(reason)
            tally?.refuse(number, at: Meter.now())
            loop.assumeIsolated().scheduleTask(in: .milliseconds(20)) { self.resend(number) }
        case .opened:
            lines[index].isOpen = true
            openCount += 1
            for number in lines[index].outbox { lines[index].link?.send(number) }
            lines[index].outbox = []
            for number in messages.filter({ line(of: $0.value.slot) == index }).keys.sorted() {
                resend(number)
            }
            while lines.count < min(connections, openCount + Self.connectingMax) { addLine() }
        case .closed(let reason):
            note(reason)
            hangUp(index)
            // The first two other servers at once, then with a pause.
            let pause: TimeAmount = lines[index].attempt < 3 ? .zero : .milliseconds(50)
            loop.assumeIsolated().scheduleTask(in: pause) { self.dial(index) }
        }
    }

    private func note(_ reason: String) {
        window.errors += 1
        window.reason = reason
    }

    // MARK: The open loop

    /// Starts sending by a plan.
    func start(_ plan: Tally, interlude: Interlude?) {
        (tally, self.interlude) = (plan, interlude)
        sendDue()
    }

    /// Sends and counts nothing more, and returns what became of the plan.
    func endPlan() -> Tally? {
        interlude = nil
        return tally.take()
    }

    private func sendDue() {
        while let (number, sender, due, next) = tally?.upcoming {
            let now = Meter.now()
            guard due <= now else {
                loop.scheduleTask(deadline: .uptimeNanoseconds(due)) { self.sendDue() }
                return
            }
            tally?.send(at: now)
            if lines[sender].isOpen {
                lines[sender].link?.send(number)
            } else {
                lines[sender].outbox.append(number)
            }
            guard interlude != nil else { continue }
            loop.scheduleTask(deadline: .uptimeNanoseconds((due + next) / 2)) {
                self.interlude?(number)
            }
        }
    }

    // MARK: The closed loop

    /// Starts sending. The first message follows `last`: numbers are not used twice in a server's
    /// life. A message is sent again after a silence of `patience`.
    func start(inFlight: Int, after last: UInt64 = 0, patience: TimeAmount = .seconds(10)) {
        (isIssuing, lastNumber) = (true, last)
        lastOfSlot = [UInt64](repeating: Meter.now(), count: inFlight)
        for slot in 0..<inFlight { issue(slot) }
        every(.milliseconds(50)) { self.resendSilent(UInt64(patience.nanoseconds)) }
    }

    /// Sends nothing new.
    func stopIssuing() { isIssuing = false }

    /// Messages that nothing was heard of.
    var unanswered: Set<UInt64> { Set(messages.keys) }

    /// Watches for gaps from now on.
    func watchGaps() { (gaps, lastOfAll) = (Gaps(), Meter.now()) }

    /// The longest gaps since they are watched, those that last included.
    var longestGaps: Gaps {
        let now = Meter.now()
        return Gaps(
            slot: lastOfSlot.reduce(gaps.slot) { max($0, now &- $1) },
            all: max(gaps.all, now &- lastOfAll))
    }

    /// Whether every slot was served within the last half second.
    var isServing: Bool {
        let now = Meter.now()
        return lastOfSlot.allSatisfy { now &- $0 < 500_000_000 }
    }

    private func line(of slot: Int) -> Int { slot % connections }

    private func issue(_ slot: Int) {
        lastNumber += 1
        let now = Meter.now()
        messages[lastNumber] = Message(slot: slot, firstSent: now, lastSent: now)
        let line = lines[line(of: slot)]
        if line.isOpen { line.link?.send(lastNumber) }
    }

    private func acknowledge(_ number: UInt64) {
        // A repeat's second answer finds nothing.
        guard let message = messages.removeValue(forKey: number) else { return }
        let now = Meter.now()
        gaps.slot = max(gaps.slot, now &- lastOfSlot[message.slot])
        gaps.all = max(gaps.all, now &- lastOfAll)
        lastOfSlot[message.slot] = now
        lastOfAll = now
        window.acknowledged += 1
        window.latencies.record(now &- message.firstSent)
        if isIssuing { issue(message.slot) }
    }

    private func resend(_ number: UInt64) {
        guard let message = messages[number] else { return }
        let line = lines[line(of: message.slot)]
        // A line that is not open sends what it owes when it opens.
        guard line.isOpen else { return }
        messages[number]?.lastSent = Meter.now()
        line.link?.send(number)
    }

    private func resendSilent(_ nanoseconds: UInt64) {
        let now = Meter.now()
        let silent = messages.filter { now &- $0.value.lastSent > nanoseconds }.map(\.key)
        for number in silent.sorted() { resend(number) }
    }
}
