import Bytes
import ChatModel
import FanOut
import NIOCore
import NIOPosix
import Platform
import Session
import Synchronization
import WebSocketCodec
import WireProtocol

/// All WebSockets of one event loop: their inbox from other threads, their deadlines and their
/// flushes.
///
/// Everything that comes from other threads (events of the hub, answers of the node) goes through
/// one bounded inbox and wakes the loop once however much arrives; a turn writes to any number of
/// sockets and flushes each once at its end. Deadlines of all sockets are rounded to ticks, and one
/// timer waits for the first of them.
///
/// Answers are never dropped: each belongs to a question, and sessions bound those. Events are
/// hints: when the loop cannot keep up they are dropped and counted, and all sessions are told
/// to look for what they missed at their next ping.
// The inbox is behind its lock; everything else is touched on `eventLoop` only, which every entry
// point either asserts or reaches by `execute`.
final class SocketLoop: DeliveryLoop, @unchecked Sendable {
    fileprivate struct Inbox {
        var deliveries: [Delivery] = []
        var answers: [Answered] = []
        /// Bytes of the long events among the deliveries.
        var eventBytes: Int = 0
        var isScheduled = false
        var dropped: UInt64 = 0
        var isLossUntold = false
        /// The next tick will look for answers.
        var mayHoldAnswers: Bool = false
    }

    fileprivate struct Answered {
        let slot: UInt64
        let token: QuestionToken
        let answer: SessionAnswer
        /// What it counts in ``BacklogBudget/answers``.
        let bytes: Int
        /// The size of the change that it answers, if any.
        let changeBytes: Int
    }

    /// Milliseconds a tick: the finest that a session's deadlines need.
    static let tickMs: Milliseconds = 50
    /// So long sockets' work goes on before other connections are looked at again.
    private static let slice = TimeAmount.milliseconds(1)
    /// The loop looks at connections when no task is due.
    private static let pause = TimeAmount.microseconds(50)
    /// So many bytes of shared frames are copied in a turn, to be written together with others.
    private static let copiedBytesMax: Int = 1 << 20
    /// Lists and buffers that have grown beyond this are not kept for the next turn.
    private static let keptItemsMax: Int = 4_096

    let eventLoop: any EventLoop
    let node: any SocketPort
    let host: any EdgeHost
    let configuration: GatewayConfiguration
    let audit: Audit
    let backlogs: ConnectionBacklogs
    let budget: BacklogBudget
    private let links: any MediaLinks
    private let inbox = Mutex(Inbox())
    private let openCount = Atomic<Int>(0)
    private let receivedCount = Atomic<UInt64>(0)
    private let refusedCount = Atomic<UInt64>(0)
    private let sentCount = Atomic<UInt64>(0)
    private let sentBytes = Atomic<UInt64>(0)

    private var sockets: [UInt64: SocketHandler] = [:]
    private var nextSlot: UInt64 = 1
    private var wheel = TimingWheel<UInt64>(span: 1_024)
    private var timer: Scheduled<Void>?
    /// The tick for which the timer is set. It is 0 during a tick, whose end sets the timer.
    private var timerTick: UInt64 = .max
    /// What the next tick has to do besides waking sockets.
    private var looksForAnswers: Bool = false
    private var looksAtReadiness: Bool = false
    /// Counts turns: what is measured once a turn remembers which.
    private(set) var turn: UInt64 = 0
    /// The time at the start of this turn: a clock that never goes back, and the clients' clock.
    private(set) var nowMs: Milliseconds = 0
    private(set) var wallMs: Milliseconds = 0
    private var dirty: [SocketHandler] = []
    /// What sockets have to do; those of one user take turns with those of others.
    private var work = FairQueue<SocketOwner, SocketWork>()
    private var sliceStart = NIODeadline.uptimeNanoseconds(0)
    private var spent = TimeAmount.zero
    private var isPausing = false
    private var isScheduled = false
    private var isStopping = false
    /// An empty list that sessions use in turn for their actions.
    var spareActions: [SessionAction] = []
    var markWindow: MarkWindow = MarkWindow()
    /// Jitter of waits.
    var jitter: SplitMix64
    /// The encoding that the last shared event of each kind got, so that a run over many sockets
    /// asks the event once.
    private var lastShared: [(event: SharedEvent, frame: ByteBuffer)?] = [nil, nil]
    /// The inbox gets these empty lists in exchange for its own.
    private var spare: Inbox = Inbox()
    private var payload: ByteWriter = ByteWriter()
    private var copiedBytes: Int = 0
    /// Bytes of long shared frames that sockets were given in this turn, each receiver counted.
    var longFrameBytes: Int = 0

    init(
        eventLoop: any EventLoop, node: any SocketPort, host: any EdgeHost,
        configuration: GatewayConfiguration, audit: Audit, backlogs: ConnectionBacklogs
    ) {
        (self.backlogs, budget) = (backlogs, backlogs.budget)
        self.eventLoop = eventLoop
        self.node = node
        links = node.links
        self.host = host
        self.configuration = configuration
        self.audit = audit
        jitter = SplitMix64(seed: host.randomSeed())
    }

    /// Reads the clocks. Every entry from outside begins with it.
    func beginTurn() {
        turn &+= 1
        nowMs = eventLoop.now.uptimeNanoseconds / 1_000_000
        wallMs = host.wallMilliseconds()
    }

    // MARK: From any thread

    var isBacklogged: Bool {
        inbox.withLock { $0.deliveries.count } > configuration.loopInboxMax / 4
    }

    func deliver(_ batch: [Delivery]) {
        let wakes = inbox.withLock { inbox in
            for delivery in batch {
                inbox.add(delivery, countMax: configuration.loopInboxMax, budget)
            }
            return inbox.wake()
        }
        if wakes { eventLoop.execute { self.drain() } }
    }

    /// An answer of the node for the socket that asked. One that precedes its own event waits for
    /// that event to wake the loop, or for the next tick should the event be lost. It waits only
    /// if that tick is sure to come, see ``expectAnswer()``.
    func post(_ answer: SessionAnswer, _ token: QuestionToken, changeBytes: Int, to slot: UInt64) {
        let bytes = changeBytes > 0 ? 0 : WireSize.of(answer)
        if bytes > 0 { budget.answers.add(bytes) }
        let canWait = answer.precedesEvent
        let wakes = inbox.withLock { inbox in
            inbox.answers.append(
                Answered(
                    slot: slot, token: token, answer: answer, bytes: bytes, changeBytes: changeBytes
                ))
            return !(canWait && inbox.mayHoldAnswers) && inbox.wake()
        }
        if wakes { eventLoop.execute { self.drain() } }
    }

    /// Sends all sockets elsewhere at the next tick, unless the host is ready then.
    func shedIfUnready() {
        eventLoop.execute { [self] in
            if sockets.isEmpty { return }
            beginTurn()
            looksAtReadiness = true
            setTimer(for: tick(at: nowMs))
        }
    }

    /// What the loop did since the start.
    var figures: GatewayFigures {
        GatewayFigures(
            sockets: UInt64(max(0, openCount.load(ordering: .relaxed))),
            framesReceived: receivedCount.load(ordering: .relaxed),
            framesRefused: refusedCount.load(ordering: .relaxed),
            framesSent: sentCount.load(ordering: .relaxed),
            bytesSent: sentBytes.load(ordering: .relaxed),
            eventsDropped: inbox.withLock { $0.dropped })
    }

    func countReceived() { receivedCount.wrappingAdd(1, ordering: .relaxed) }

    func countRefused() { refusedCount.wrappingAdd(1, ordering: .relaxed) }

    func countSent(frames: Int, bytes: Int) {
        sentCount.wrappingAdd(UInt64(frames), ordering: .relaxed)
        sentBytes.wrappingAdd(UInt64(bytes), ordering: .relaxed)
    }

    // MARK: On the loop

    /// A socket for a connection that is about to be upgraded.
    func makeSocket(
        _ request: UpgradeRequest, _ channel: any Channel
    ) throws(ServiceError) -> SocketHandler {
        eventLoop.assertInEventLoop()
        guard !isStopping else {
            throw ServiceError(
                .unavailable, "this node is stopping", retryAfterMs: configuration.restartWaitMs)
        }
        guard host.isReady() else {
            throw ServiceError(
                .unavailable, "this node is out of touch with its cluster: use another node",
                retryAfterMs: configuration.restartWaitMs)
        }
        defer { nextSlot += 1 }
        return SocketHandler(slot: nextSlot, loop: self, request: request, channel: channel)
    }

    func add(_ socket: SocketHandler) {
        eventLoop.assertInEventLoop()
        sockets[socket.slot] = socket
        openCount.wrappingAdd(1, ordering: .relaxed)
        // The news may have come during the upgrade.
        if !host.isReady() { shedIfUnready() }
    }

    func remove(_ socket: SocketHandler) {
        eventLoop.assertInEventLoop()
        guard sockets.removeValue(forKey: socket.slot) != nil else { return }
        openCount.wrappingSubtract(1, ordering: .relaxed)
        guard sockets.isEmpty else { return }
        dirty = []
        // No sockets, no ticks: an idle loop sleeps, and a stopping one can end.
        guard !looksForAnswers, !looksAtReadiness, timerTick > 0 else { return }
        timer.take()?.cancel()
        timerTick = .max
    }

    /// The tick at which `deadlineMs` has passed.
    func tick(at deadlineMs: Milliseconds) -> UInt64 { max(deadlineMs, nowMs) / Self.tickMs + 1 }

    /// Wakes the socket at that tick, or at an earlier one when that is too far; returns which.
    func arm(_ socket: SocketHandler, at tick: UInt64) -> UInt64 {
        let due = wheel.arm(socket.slot, at: tick)
        setTimer(for: due)
        return due
    }

    /// A socket has submitted a change. Until the next tick, answers may wait for their events.
    func expectAnswer() {
        if exchange(&looksForAnswers, with: true) { return }
        inbox.withLock { $0.mayHoldAnswers = true }
        setTimer(for: tick(at: nowMs))
    }

    private func setTimer(for tick: UInt64) {
        guard tick < timerTick else { return }
        timer?.cancel()
        timerTick = tick
        timer = eventLoop.scheduleTask(deadline: .uptimeNanoseconds(tick * Self.tickMs * 1_000_000))
        { self.tick() }
    }

    private func tick() {
        (timer, timerTick) = (nil, 0)
        beginTurn()
        let now = nowMs / Self.tickMs
        while let slot = wheel.next(upTo: now) { sockets[slot]?.wake(tick: now) }
        if exchange(&looksAtReadiness, with: false), !isStopping, !host.isReady() {
            for slot in sockets.keys.sorted() { sockets[slot]?.shutDown(.drain) }
        }
        flush()
        if exchange(&looksForAnswers, with: false), inbox.withLock({ $0.endHolding() }) { drain() }
        timerTick = .max
        let next = looksForAnswers ? tick(at: nowMs) : sockets.isEmpty ? nil : wheel.earliest
        if let next { setTimer(for: next) }
    }

    private func drain() {
        // What came stays where it is until the pause is over.
        if isPausing { return }
        beginTurn()
        var taken = exchange(&spare, with: Inbox())
        inbox.withLock { inbox in
            inbox.isScheduled = false
            swap(&inbox.deliveries, &taken.deliveries)
            swap(&inbox.answers, &taken.answers)
            inbox.eventBytes = 0
            taken.isLossUntold = exchange(&inbox.isLossUntold, with: false)
        }
        // Events before answers: an answer may assume that what was published before it is out.
        for delivery in taken.deliveries {
            if case .closed(.drain) = delivery.event.body {
                // Each gets a wait of its own, since a relay loses all its sockets at once.
                for slot in delivery.slots { sockets[slot]?.shutDown(.drain) }
            } else {
                for slot in delivery.slots { sockets[slot]?.deliver(delivery.event) }
            }
        }
        (lastShared[0], lastShared[1]) = (nil, nil)
        if taken.isLossUntold {
            let missed = SharedEvent(.missed)
            for socket in sockets.values { socket.deliver(missed) }
        }
        for answered in taken.answers {
            guard let socket = sockets[answered.slot] else {
                budget.answers.remove(answered.bytes)
                continue
            }
            // The result of a change is as short as an event. Other answers may be long.
            if answered.changeBytes > 0 {
                socket.answer(answered.token, answered.answer)
                socket.endChange(bytes: answered.changeBytes)
            } else {
                work.append(.answer(socket, answered), of: socket.owner)
            }
        }
        if taken.deliveries.count + taken.answers.count <= Self.keptItemsMax {
            taken.deliveries.removeAll(keepingCapacity: true)
            taken.answers.removeAll(keepingCapacity: true)
            spare = taken
        }
        goOn()
        flush()
    }

    /// A socket has frames that came and were not looked at.
    func enqueueFrames(of socket: SocketHandler) {
        work.append(.frames(socket), of: socket.owner)
    }

    /// Looks at a socket's frames again after a while.
    func endRest(of socket: SocketHandler, after milliseconds: Milliseconds) {
        let slot = socket.slot
        eventLoop.scheduleTask(in: .milliseconds(Int64(milliseconds))) {
            guard let socket = self.sockets[slot] else { return }
            self.beginTurn()
            socket.endRest()
            self.goOn()
            self.flush()
        }
    }

    /// Does what waits, until a slice of time is over; the rest follows when other connections had
    /// their turn. All calls while the loop looks at connections share a slice.
    func goOn() {
        if isPausing || work.count == 0 { return }
        var start = NIODeadline.now()
        if start >= sliceStart + Self.slice * 2 { (sliceStart, spent) = (start, .zero) }
        while let item = work.popFirst() {
            let socket = perform(item)
            let now = NIODeadline.now()
            let time = now - start
            if let user = socket.owner.user,
                let restMs = node.charge(user, microseconds: Int(time.nanoseconds / 1_000))
            {
                socket.rest(min(restMs, configuration.restMsMax))
            }
            (start, spent) = (now, spent + time)
            if spent >= Self.slice, work.count > 0 {
                isPausing = true
                return
            }
        }
    }

    /// Returns the socket whose work it was. One that is gone does nothing.
    private func perform(_ item: SocketWork) -> SocketHandler {
        switch item {
        case .frames(let socket):
            socket.takeFrame()
            return socket
        case .answer(let socket, let answered):
            socket.answer(answered.token, answered.answer)
            budget.answers.remove(answered.bytes)
            return socket
        }
    }

    /// Whether this turn may copy so many more bytes of shared frames. A burst to a large group
    /// would otherwise hold a copy for each member.
    func mayCopy(_ bytes: Int) -> Bool {
        copiedBytes += bytes
        return copiedBytes <= Self.copiedBytesMax
    }

    /// Remembers that something was written to the socket in this turn.
    func markDirty(_ socket: SocketHandler) { dirty.append(socket) }

    /// Ends a turn: what was written goes out.
    func flush() {
        dirty.reverse()
        while let socket = dirty.popLast() { socket.flush() }
        (copiedBytes, longFrameBytes) = (0, 0)
        guard isPausing, !isScheduled else { return }
        isScheduled = true
        // Nobody needs to wake the loop meanwhile: without tasks it looks at connections.
        inbox.withLock { $0.isScheduled = true }
        eventLoop.scheduleTask(in: Self.pause) {
            (self.isPausing, self.isScheduled, self.spent) = (false, false, .zero)
            self.drain()
        }
    }

    /// The event as whole frames, made once per event and encoding for all loops.
    func frames(of event: SharedEvent, _ encoding: WireEncoding) -> ByteBuffer {
        let index = encoding == .json ? 0 : 1
        if let last = lastShared[index], last.event === event { return last.frame }
        let frame = event.encoding(index) { encode(event.body, encoding) }
        lastShared[index] = (event, frame)
        return frame
    }

    private func encode(_ event: EventBody, _ encoding: WireEncoding) -> ByteBuffer {
        var buffer = ByteBuffer()
        func append(_ frame: ServerFrame) {
            withPayload(of: frame, id: nil, encoding) {
                WebSocketFrame.append(encoding.opcode, $0, to: &buffer)
            }
        }
        // The usual event needs no list.
        if case .frame(let frame) = event { append(frame) } else { event.frames.forEach(append) }
        return buffer
    }

    /// Encodes a frame into the loop's buffer, and lends the bytes.
    func withPayload<Value>(
        of frame: ServerFrame, id: String?, _ encoding: WireEncoding,
        _ body: (Span<UInt8>) -> Value
    ) -> Value {
        var out = exchange(&payload, with: ByteWriter(capacity: 0))
        out.removeAll()
        ServerFrameEncoder.write(frame, id: id, encoding, links: links, to: &out)
        defer { if out.count <= Self.keptItemsMax { payload = out } }
        let bytes = out.bytes
        return body(bytes.span)
    }

    /// From now on no socket opens here.
    func stopAccepting() {
        eventLoop.assertInEventLoop()
        isStopping = true
    }
}

/// Whose turn it is.
enum SocketOwner: Hashable {
    case user(UserID)
    /// Of somebody who has not signed in.
    case socket(UInt64)

    var user: UserID? { if case .user(let user) = self { user } else { nil } }

    /// Tables ask for this before `hash(into:)`; see ``KeyedHash``.
    func _rawHashValue(seed: Int) -> Int {
        switch self {
        case .user(let user): KeyedHash.of(user.high, user.low, seed: seed)
        case .socket(let slot): KeyedHash.of(0, slot, seed: seed)
        }
    }
}

/// One thing that a socket has to do.
private enum SocketWork {
    /// The next of the frames that have come.
    case frames(SocketHandler)
    indirect case answer(SocketHandler, SocketLoop.Answered)
}

extension SocketLoop.Inbox {
    /// Adds an event, or drops it when too many wait, or too many bytes of long ones.
    fileprivate mutating func add(_ delivery: Delivery, countMax: Int, _ budget: BacklogBudget) {
        var bytes = 0
        if case .frame(.entry(let entry)) = delivery.event.body { bytes = entry.estimatedBytes }
        let isLong = bytes > BacklogBudget.shortBytesMax
        guard deliveries.count < countMax, !isLong || eventBytes < budget.eventBytesMax else {
            (dropped, isLossUntold) = (dropped + 1, true)
            return
        }
        deliveries.append(delivery)
        if isLong { eventBytes += bytes }
    }

    /// True when the loop sleeps and the caller must wake it.
    fileprivate mutating func wake() -> Bool {
        guard !isScheduled else { return false }
        isScheduled = true
        return true
    }

    /// True when answers wait.
    fileprivate mutating func endHolding() -> Bool {
        mayHoldAnswers = false
        return !answers.isEmpty
    }
}
