import NIOCore
import Session

/// Counts what waits in an HTTP connection, and closes it if its client takes nothing of its
/// answers for a whole interval. Its place is next to the channel, where what was written less what
/// waits is what the system took. Of a long answer the system takes 32 KB at a time, so that is the
/// least that a client must take.
final class StallHandler: ChannelDuplexHandler, RemovableChannelHandler, ConnectionBacklogs.Holder {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    private let interval: TimeAmount
    private let headBytesMax: Int
    private let backlogs: ConnectionBacklogs
    var entry: ConnectionBacklogs.Entry?
    private var context: ChannelHandlerContext?
    /// It runs only while bytes wait.
    private var check: RepeatedTask?
    /// Bytes that have come since the last answer.
    private var requestBytes: Int = 0
    /// They stay in memory, unlike those of a file.
    private var isRequestHeld: Bool = false
    private var writtenBytes = 0
    private var takenBytes = 0
    /// The largest buffer that may still wait. It stays whole until its last byte is taken.
    private var bufferBytes: Int = 0
    /// Looks in a row at which bytes waited and none had been taken.
    private var stalls = 0
    private static let looksPerInterval = 3

    init(_ configuration: GatewayConfiguration, backlogs: ConnectionBacklogs) {
        (interval, headBytesMax) = (configuration.stallTimeout, configuration.headerBytesMax)
        self.backlogs = backlogs
    }

    /// Counts the connection's present request until its answer begins.
    static func countRequest(of channel: any Channel) {
        channel.eventLoop.execute {
            guard let handler = try? channel.pipeline.syncOperations.handler(type: Self.self),
                let context = handler.context
            else { return }
            handler.isRequestHeld = true
            handler.noteBacklog(context)
        }
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        check.take()?.cancel()
        self.context = nil
        noteBacklog(context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        requestBytes &+= unwrapInboundIn(data).readableBytes
        context.fireChannelRead(data)
        if heldBytes > 0 || entry != nil { noteBacklog(context) }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = unwrapOutboundIn(data)
        if case .byteBuffer(let buffer) = bytes { bufferBytes = max(bufferBytes, buffer.capacity) }
        writtenBytes &+= bytes.readableBytes
        (requestBytes, isRequestHeld) = (0, false)
        context.write(data, promise: promise)
    }

    func flush(context: ChannelHandlerContext) {
        context.flush()
        watch(context)
    }

    func measureBacklog() -> ConnectionBacklogs.Backlog {
        guard let context, context.channel.isActive else { return (0, 0) }
        let unsent = unsent(context)
        if unsent == 0 { bufferBytes = 0 }
        return (max(unsent, bufferBytes) + heldBytes, writtenBytes &- unsent &+ heldBytes)
    }

    /// What the request keeps in memory. Its first bytes may be a long head that has not ended.
    private var heldBytes: Int {
        let mayBeHead = requestBytes > BacklogBudget.shortBytesMax && requestBytes <= headBytesMax
        return isRequestHeld || mayBeHead ? requestBytes : 0
    }

    func abort() { context?.channel.abort() }

    private func noteBacklog(_ context: ChannelHandlerContext) {
        backlogs.note(measureBacklog(), of: self, on: context.eventLoop)
    }

    /// Looks at the client until it has taken all that is written.
    private func watch(_ context: ChannelHandlerContext) {
        noteBacklog(context)
        guard check == nil, self.context != nil, unsent(context) > 0 else { return }
        let turn = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        let step = TimeAmount.nanoseconds(interval.nanoseconds / Int64(Self.looksPerInterval))
        (takenBytes, stalls) = (writtenBytes &- unsent(context), 0)
        check = context.eventLoop.scheduleRepeatedTask(initialDelay: step, delay: step) { _ in
            let (handler, context) = turn.value
            handler.look(context)
        }
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(ByteBuffer()))).whenSuccess {
            let (handler, context) = turn.value
            handler.check.take()?.cancel()
            // Later answers may wait behind those that were watched.
            handler.watch(context)
        }
    }

    private func look(_ context: ChannelHandlerContext) {
        let unsent = unsent(context)
        let taken = writtenBytes &- unsent
        stalls = unsent > 0 && taken <= takenBytes ? stalls + 1 : 0
        takenBytes = taken
        if stalls == Self.looksPerInterval { context.close(promise: nil) }
        noteBacklog(context)
    }

    private func unsent(_ context: ChannelHandlerContext) -> Int {
        (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }
}
