import ChatModel
import FanOut
import NIOCore
import Session
import WebSocketCodec
import WireProtocol

/// What the upgrade request settled.
struct UpgradeRequest: Equatable {
    let encoding: WireEncoding
    /// The client's, see ``Caller/address``.
    let address: String
}

/// One WebSocket: bytes to session inputs, session actions to bytes. It decides nothing; the
/// session does, and the codec says what is a frame.
///
/// ```text
/// bytes ─▶ WebSocketDecoder ─▶ ClientFrameDecoder ─▶ SessionMachine ─▶ actions
/// actions ─▶ frames (made here, or shared by all receivers) ─▶ write … flush once a turn
/// ```
///
/// It lives on its event loop; what comes from other threads comes through ``SocketLoop``.
final class SocketHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    let slot: UInt64
    let loop: SocketLoop
    let channel: any Channel
    private let encoding: WireEncoding
    private let address: String
    private let endpoint: SessionEndpoint
    /// As they were when the socket opened: a relay learns them anew with each link.
    let facts: NodeFacts
    let output: SocketOutput
    private(set) var machine: SessionMachine
    private(set) var decoder: WebSocketDecoder
    private var handshake = WebSocketCloseHandshake()

    /// Set once this side has said close: when the connection is cut.
    private var cutMs: Milliseconds?
    private var armedTick: UInt64?
    private var isDirty = false
    private(set) var isGone = false
    /// The stream broke a rule of framing: nothing more is read from it.
    private var isBroken = false
    /// What came and was not looked at.
    var backlog = ByteBuffer()
    /// The loop has its next frame in the queue.
    private var isQueued = false
    private var isReading = true
    /// Nothing is looked at for a while: the user has asked for too much.
    private var isResting = false
    /// Bytes of its changes that the node has not answered.
    private var changeBytes: Int = 0
    /// Nothing is looked at until the node has answered some of those.
    private var isHeldBack: Bool = false
    var isPaused: Bool { isResting || isHeldBack }
    private(set) var frameCount: Int = 0
    /// Set while so much waits here that it counts against the budget.
    var entry: ConnectionBacklogs.Entry?

    init(slot: UInt64, loop: SocketLoop, request: UpgradeRequest, channel: any Channel) {
        self.slot = slot
        self.loop = loop
        self.channel = channel
        encoding = request.encoding
        address = request.address
        output = SocketOutput(loop: loop)
        endpoint = SessionEndpoint(loop: loop, slot: slot)
        facts = loop.node.facts
        machine = SessionMachine(facts: facts)
        decoder = WebSocketDecoder(
            role: .server,
            limits: WebSocketDecoder.Limits(frameBytesMax: facts.limits.frameBytes))
    }

    // MARK: From the channel

    func handlerAdded(context: ChannelHandlerContext) {
        output.context = context
        if let options = context.channel.syncOptions {
            let receive = SocketBuffers(
                keptBytes: loop.configuration.firstReceiveBytes,
                burstBytes: loop.configuration.socketReceiveBytes)
            try? options.setOption(.recvAllocator, value: receive)
            try? options.setOption(.maxMessagesPerRead, value: SocketBuffers.readsPerTurn)
            try? options.setOption(.allowRemoteHalfClosure, value: false)
        }
        loop.beginTurn()
        loop.add(self)
        perform(machine.opened(at: moment()))
        flush()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        leave()
        output.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        // Who says something and goes has said it.
        while !isGone, !isBroken, backlog.readableBytes > 0 { takeNext() }
        leave()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isBroken else { return }
        loop.beginTurn()
        var input = unwrapInboundIn(data)
        if backlog.readableBytes > 0 {
            backlog.discardReadBytes()
            backlog.writeBuffer(&input)
        } else {
            backlog = input
            enqueue()
        }
        loop.goOn()
        if backlog.readableBytes > 0, backlog.readableBytes > unreadBytesMax { read(false) }
    }

    /// Whoever sends more than is looked at waits, as the network lets them.
    private func read(_ isReading: Bool) {
        guard self.isReading != isReading else { return }
        self.isReading = isReading
        try? channel.syncOptions?.setOption(.autoRead, value: isReading)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        loop.flush()
        noteBacklog()
        context.fireChannelReadComplete()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable, !isGone {
            loop.beginTurn()
            perform(machine.tick(at: moment()))
            flush()
            noteBacklog()
        }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case is ChannelShouldQuiesceEvent:
            loop.beginTurn()
            loop.stopAccepting()
            shutDown(.restart)
            flush()
        case let event as ChannelEvent where event == .inputClosed:
            context.close(promise: nil)
        default:
            context.fireUserInboundEventTriggered(event)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    // MARK: From the loop

    /// Who takes turns with others.
    var owner: SocketOwner { (machine.identity?.user).map { .user($0) } ?? .socket(slot) }

    /// Looks at the next frame that has come; others follow when it is this user's turn again.
    func takeFrame() {
        isQueued = false
        guard !isGone, !isBroken, !isPaused else { return }
        takeNext()
        if isBroken || backlog.readableBytes == 0 {
            backlog = ByteBuffer()
            read(!isPaused)
        } else {
            enqueue()
        }
        if !isQueued { noteBacklog() }
    }

    /// Reads nothing for a while. To slow those down who ask for too much costs less than to refuse
    /// them again and again.
    func rest(_ milliseconds: Milliseconds) {
        guard !isGone, !isResting else { return }
        isResting = true
        read(false)
        loop.endRest(of: self, after: milliseconds)
    }

    func endRest() {
        isResting = false
        if backlog.readableBytes == 0 { read(!isPaused) } else { enqueue() }
    }

    /// The node has answered a change.
    func endChange(bytes: Int) {
        changeBytes -= bytes
        guard isHeldBack, changeBytes <= changeBytesMax else { return }
        isHeldBack = false
        if !isResting { endRest() }
    }

    private func enqueue() {
        if isQueued || isPaused { return }
        isQueued = true
        loop.enqueueFrames(of: self)
    }

    private func takeNext() {
        do {
            if let event = try decoder.next(from: &backlog) { take(event) }
        } catch {
            violated(error)
        }
    }

    /// Says goodbye: the client is to come back, here or elsewhere, after a wait of its own.
    func shutDown(_ code: CloseCode) {
        guard !isGone else { return }
        perform(
            machine.shutDown(
                code, within: loop.configuration.restartWaitMs, using: &loop.jitter, at: moment()))
    }

    func deliver(_ event: SharedEvent) {
        guard !isGone, cutMs == nil else { return }
        perform(machine.delivered(event, at: moment()))
    }

    func answer(_ token: QuestionToken, _ answer: SessionAnswer) {
        guard !isGone, cutMs == nil else { return }
        perform(machine.answered(token, answer, at: moment()))
        if machine.heldBytes > 0 { noteBacklog() }
    }

    /// A tick came for which this socket was armed, now or before a deadline moved.
    func wake(tick: UInt64) {
        guard !isGone, armedTick ?? .max <= tick else { return }
        armedTick = nil
        if let cutMs, loop.nowMs >= cutMs {
            channel.close(promise: nil)
            return
        }
        perform(machine.tick(at: moment()))
        noteBacklog()
    }

    func flush() {
        guard isDirty else { return }
        isDirty = false
        output.flush()
        noteBacklog()
        rearm()
    }

    // MARK: Input

    private func take(_ event: WebSocketEvent) {
        loop.countReceived()
        frameCount &+= 1
        switch event {
        case .text(let payload): take(payload, encoding == .json)
        case .binary(let payload): take(payload, encoding == .binary)
        case .ping(let payload):
            guard handshake.maySend else { return }
            write(WebSocketFrame.encode(.pong, payload))
            perform(machine.received(ClientFrame(id: nil, body: nil), at: moment()))
        case .pong:
            guard handshake.maySend else { return }
            perform(machine.received(ClientFrame(id: nil, body: nil), at: moment()))
        case .close(let code, _):
            peerClosed(code)
        }
    }

    private func take(_ payload: ByteBuffer, _ isRightKind: Bool) {
        guard handshake.maySend else { return }
        guard isRightKind, encoding == .binary || Self.mayBeObject(payload) else {
            perform(machine.receivedMalformed(.unreadable, at: moment()))
            return
        }
        do throws(RejectedFrame) {
            let bytes = payload.readableBytesUInt8Span
            let frame = try ClientFrameDecoder.decode(bytes, encoding, facts.limits)
            var moment = moment()
            if case .mark(let marks) = frame.body {
                moment.marksDueMs = loop.markWindow.join(marks: marks.count, at: loop.nowMs)
            }
            perform(machine.received(frame, at: moment))
        } catch {
            perform(machine.receivedMalformed(.invalid(id: error.id, error.error), at: moment()))
        }
    }

    /// True when the first character opens an object.
    private static func mayBeObject(_ payload: ByteBuffer) -> Bool {
        let bytes = payload.readableBytesUInt8Span
        for place in bytes.indices {
            switch bytes[place] {
            case 0x20, 0x09, 0x0A, 0x0D: continue
            case let first: return first == 0x7B
            }
        }
        return false
    }

    private func violated(_ violation: WebSocketViolation) {
        switch violation {
        case .frameTooLarge, .messageTooLarge, .tooManyFragments:
            perform(machine.receivedMalformed(.tooLarge, at: moment()))
        case .reservedBits, .unknownOpcode, .unmaskedClientFrame, .maskedServerFrame,
            .lengthNotMinimal, .lengthOverflow, .fragmentedControlFrame, .controlFrameTooLong,
            .unexpectedContinuation, .unfinishedMessage, .invalidUTF8, .truncatedCloseCode,
            .invalidCloseCode:
            perform(machine.receivedMalformed(.unreadable, at: moment()))
        }
        // The peer's close frame cannot be found in a broken stream. End this side's half behind
        // what explains it and let the peer end the other; to drop the connection while bytes
        // arrive would reset it, and the explanation might be lost.
        isBroken = true
        flush()
        output.context?.close(mode: .output, promise: nil)
    }

    private func peerClosed(_ code: WebSocketCloseCode?) {
        perform(machine.peerClosed(isClean: true, at: moment()))
        switch handshake.received(code) {
        case .reply(let code):
            write(WebSocketFrame.encodeClose(code))
            flush()
            closeWhenWritten()
        case .finish:
            flush()
            closeWhenWritten()
        case .ignore:
            break
        }
    }

    /// Closes when everything written is out, and in any case after the close timeout.
    private func closeWhenWritten() {
        guard !isGone, let context = output.context else { return }
        if cutMs == nil { cutMs = loop.nowMs + loop.configuration.closeTimeoutMs }
        rearm()
        let channel = channel
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).whenComplete { _ in
            channel.close(promise: nil)
        }
    }

    /// The connection is gone. After a close handshake the session has ended already.
    private func leave() {
        guard !isGone else { return }
        loop.beginTurn()
        perform(machine.peerClosed(isClean: false, at: moment()))
        isGone = true
        backlog = ByteBuffer()
        noteBacklog()
        loop.remove(self)
    }

    // MARK: Output

    /// Each action is moved out of the list: a copy would retain all that it holds.
    private func perform(_ actions: consuming [SessionAction]) {
        if actions.count > 1 { actions.reverse() }
        while let action = actions.popLast() { perform(action) }
        if (1...8).contains(actions.capacity) { loop.spareActions = actions }
        rearm()
    }

    private func perform(_ action: consuming SessionAction) {
        switch consume action {
        case .send(let frame, let id):
            if case .error(let error) = frame, error.code == .rateLimited { loop.countRefused() }
            guard markDirty() else { return }
            loop.withPayload(of: frame, id: id, encoding) { output.write(encoding.opcode, $0) }
        case .sendShared(let event):
            let (frames, count) = (loop.frames(of: event, encoding), event.frameCount)
            if count == 1, frames.readableBytes > BacklogBudget.shortBytesMax {
                loop.longFrameBytes += frames.readableBytes
            }
            write(frames, count: count)
        case .ask(let question, let token): ask(question, token)
        case .tell(let notice): loop.node.tell(notice, from: endpoint)
        case .close(let code, _):
            guard handshake.close() else { return }
            write(WebSocketFrame.encodeClose(WebSocketCloseCode(rawValue: code.rawValue)))
            cutMs = loop.nowMs + loop.configuration.closeTimeoutMs
        }
    }

    private func ask(_ question: SessionQuestion, _ token: QuestionToken) {
        let (loop, slot) = (loop, slot)
        guard case .submit(let change, let identity) = question else {
            return loop.node.ask(question, from: endpoint) {
                loop.post($0, token, changeBytes: 0, to: slot)
            }
        }
        loop.expectAnswer()
        let bytes = WireSize.of(change: change)
        changeBytes += bytes
        if changeBytes > changeBytesMax {
            isHeldBack = true
            read(false)
        }
        guard Audit.concerns(change) else {
            return loop.node.ask(question, from: endpoint) {
                loop.post($0, token, changeBytes: bytes, to: slot)
            }
        }
        loop.node.ask(question, from: endpoint) { [address] answer in
            loop.audit.note(change, by: identity, from: address, answer.commandResult)
            loop.post(answer, token, changeBytes: bytes, to: slot)
        }
    }

    /// The flush comes at the end of the turn.
    private func write(_ frames: ByteBuffer, count: Int = 1) {
        if markDirty() { output.write(frames, count: count) }
    }

    /// False when nothing can be written any more.
    private func markDirty() -> Bool {
        if isGone { return false }
        if !exchange(&isDirty, with: true) { loop.markDirty(self) }
        return true
    }

    // MARK: Time and backlog

    /// Prepares the session for an input.
    private func moment() -> SessionMoment {
        machine.collectActions(in: &loop.spareActions)
        let (unsentBytes, progressMs) = output.backlog()
        var moment = SessionMoment(
            nowMs: loop.nowMs, wallMs: loop.wallMs, unsentBytes: unsentBytes, progressMs: progressMs
        )
        moment.isSqueezed = unsentBytes > 0 && isSqueezed(unsentBytes: unsentBytes)
        return moment
    }

    /// Keeps an entry in the wheel at or before the next deadline.
    private func rearm() {
        guard !isGone, let deadlineMs = cutMs ?? machine.deadlineMs else { return }
        let tick = loop.tick(at: cutMs ?? min(deadlineMs, output.dueMs ?? .max))
        if let armedTick, armedTick <= tick { return }
        armedTick = loop.arm(self, at: tick)
    }
}

extension WireEncoding {
    /// The kind of WebSocket frame that carries it.
    var opcode: WebSocketOpcode { self == .json ? .text : .binary }
}
