import NIOCore

/// Closes a connection whose client takes nothing of its answers for a whole interval. Its place is
/// next to the channel, where what was written less what waits is what the system took. Of a long
/// answer the system takes 32 KB at a time, so that is the least that a client must take.
final class StallHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    private let interval: TimeAmount
    private let answers: WaitingAnswers
    private var check: RepeatedTask?
    private var writtenBytes = 0
    private var takenBytes = 0
    /// Looks in a row at which bytes waited and none had been taken.
    private var stalls = 0
    private static let looksPerInterval = 3

    init(interval: TimeAmount, answers: WaitingAnswers) {
        self.interval = interval
        self.answers = answers
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let turn = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        let step = TimeAmount.nanoseconds(interval.nanoseconds / Int64(Self.looksPerInterval))
        check = context.eventLoop.scheduleRepeatedTask(initialDelay: step, delay: step) { _ in
            let (handler, context) = turn.value
            handler.look(context)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        check?.cancel()
        check = nil
        answers.remove(ObjectIdentifier(self))
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        writtenBytes &+= unwrapOutboundIn(data).readableBytes
        context.write(data, promise: promise)
    }

    func flush(context: ChannelHandlerContext) {
        context.flush()
        guard context.channel.isActive, !context.channel.isWritable else { return }
        // Closed from here, below TLS, which would wait for the client to take its last words.
        let bound = NIOLoopBound(context, eventLoop: context.eventLoop)
        answers.set(ObjectIdentifier(self), bytes: unsent(context)) {
            bound.eventLoop.execute { bound.value.close(promise: nil) }
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { answers.remove(ObjectIdentifier(self)) }
        context.fireChannelWritabilityChanged()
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
