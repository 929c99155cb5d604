import NIOCore

/// Closes a connection whose client takes nothing of its answers for a whole interval. Its place is
/// next to the channel, where what was written less what waits is what the system took. Of a long
/// answer the system takes 32 KB at a time, so that is the least that a client must take.
final class StallHandler: ChannelDuplexHandler, RemovableChannelHandler, ConnectionBacklogs.Holder {
    typealias InboundIn = NIOAny
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    private let interval: TimeAmount
    private let backlogs: ConnectionBacklogs
    var entry: ConnectionBacklogs.Entry?
    private var context: ChannelHandlerContext?
    private var check: RepeatedTask?
    private var writtenBytes = 0
    private var takenBytes = 0
    /// Looks in a row at which bytes waited and none had been taken.
    private var stalls = 0
    private static let looksPerInterval = 3

    init(interval: TimeAmount, backlogs: ConnectionBacklogs) {
        self.interval = interval
        self.backlogs = backlogs
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let turn = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        let step = TimeAmount.nanoseconds(interval.nanoseconds / Int64(Self.looksPerInterval))
        check = context.eventLoop.scheduleRepeatedTask(initialDelay: step, delay: step) { _ in
            let (handler, context) = turn.value
            handler.look(context)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        check?.cancel()
        (check, self.context) = (nil, nil)
        noteBacklog(context)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        writtenBytes &+= unwrapOutboundIn(data).readableBytes
        context.write(data, promise: promise)
    }

    func flush(context: ChannelHandlerContext) {
        context.flush()
        noteBacklog(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { noteBacklog(context) }
        context.fireChannelWritabilityChanged()
    }

    /// Only a connection whose buffer is full counts.
    func measureBacklog() -> ConnectionBacklogs.Backlog {
        guard let context, context.channel.isActive, !context.channel.isWritable else {
            return (0, 0)
        }
        let unsent = unsent(context)
        return (unsent, writtenBytes &- unsent)
    }

    func abort() { context?.channel.abort() }

    private func noteBacklog(_ context: ChannelHandlerContext) {
        backlogs.note(measureBacklog(), of: self, on: context.eventLoop)
    }

    private func look(_ context: ChannelHandlerContext) {
        let unsent = unsent(context)
        let taken = writtenBytes &- unsent
        stalls = unsent > 0 && taken <= takenBytes ? stalls + 1 : 0
        takenBytes = taken
        if stalls == Self.looksPerInterval { context.close(promise: nil) }
    }

    private func unsent(_ context: ChannelHandlerContext) -> Int {
        (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }
}
