import ChatModel
import NIOCore
import Session
import WebSocketCodec

/// The bytes that one WebSocket has been given, and how many of them the system has taken.
///
/// A write to the channel costs more than a copy of a usual frame, and under TLS each write becomes
/// a record. So the frames of a turn gather in one buffer. A shared frame that is alone stays
/// shared.
///
/// Asking the channel for its backlog costs as much as the write. So a socket that had none is
/// trusted with 16 KiB, for at most a second, unless memory is short. One that has a backlog is
/// asked in every turn, and once a second.
///
/// It lives on its event loop.
final class SocketOutput {
    /// The most that one TLS record holds.
    private static let gatheredBytesMax: Int = 16 << 10
    /// A longer shared buffer, such as a run of marks, is not copied to add a frame to it.
    private static let sharedBytesMax: Int = 4 << 10
    private static let trustedBytesMax: Int = 16 << 10
    private static let trustMs: Milliseconds = 1_000

    /// When ``backlog()`` must be called at the latest, because the trust ends.
    private(set) var dueMs: Milliseconds?
    /// Nil before and after the connection.
    var context: ChannelHandlerContext?
    private let loop: SocketLoop
    private var gathered: ByteBuffer?
    /// Bytes of `gathered` that other sockets may have too, and that adding to it would copy.
    private var sharedBytes: Int = 0
    /// Bytes that the channel has got, has got with a flush, and is known to have passed on.
    private var handedBytes: Int = 0
    private var flushedBytes: Int = 0
    private(set) var takenBytes: Int = 0
    /// The largest buffer of its own that the channel may still have.
    private var bufferBytes: Int = 0
    /// The channel had a backlog when it was last asked.
    private(set) var isBehind: Bool = false
    private var progressMs: Milliseconds = 0
    private var measuredTurn: UInt64 = 0

    init(loop: SocketLoop) { self.loop = loop }

    /// The bytes that the system has not taken, and when it last took some.
    func backlog() -> (unsentBytes: Int, progressMs: Milliseconds) {
        look()
        let sentBytes = isBehind ? takenBytes : flushedBytes
        return (handedBytes &- sentBytes &+ (gathered?.readableBytes ?? 0), progressMs)
    }

    /// The memory of what the channel had left when it was last asked. A buffer stays whole until
    /// the system has taken its last byte.
    var knownBacklogBytes: Int { isBehind ? handedBytes &- takenBytes &+ bufferBytes : 0 }

    /// Adds frames that other sockets may have too. A slow reader keeps them by reference.
    func write(_ frames: ByteBuffer, count: Int) {
        guard begin(frames.readableBytes, frames: count) else { return }
        if case .some = gathered, !isBehind, sharedBytes <= Self.sharedBytesMax,
            loop.mayCopy(frames.readableBytes)
        {
            gathered?.writeImmutableBuffer(frames)
            sharedBytes = 0
        } else {
            handOver()
            (gathered, sharedBytes) = (frames, frames.readableBytes)
        }
    }

    /// Adds a frame with this payload.
    func write(_ opcode: WebSocketOpcode, _ payload: Span<UInt8>) {
        let header = WebSocketFrame.headerBytes(payloadBytes: payload.count, isMasked: false)
        guard begin(header + payload.count, frames: 1) else { return }
        var buffer =
            gathered.take() ?? ByteBufferAllocator().buffer(capacity: header + payload.count)
        WebSocketFrame.append(opcode, payload, to: &buffer)
        (sharedBytes, bufferBytes) = (0, max(bufferBytes, buffer.capacity))
        gathered = buffer
    }

    /// Sends what was written.
    func flush() {
        guard let context, let buffer = gathered.take() else { return }
        handedBytes &+= buffer.readableBytes
        flushedBytes = handedBytes
        context.writeAndFlush(NIOAny(buffer), promise: nil)
        let trustedBytes = loop.budget.connections.isTight ? 1 << 10 : Self.trustedBytesMax
        if isBehind || handedBytes &- takenBytes > trustedBytes {
            measure()
        } else if dueMs == nil {
            dueMs = loop.nowMs + Self.trustMs
        }
    }

    /// Makes room for frames; false when the connection is gone.
    private func begin(_ bytes: Int, frames: Int) -> Bool {
        guard context != nil else { return false }
        look()
        loop.countSent(frames: frames, bytes: bytes)
        if gathered?.readableBytes ?? 0 > Self.gatheredBytesMax - bytes { handOver() }
        return true
    }

    private func handOver() {
        guard let buffer = gathered.take() else { return }
        handedBytes &+= buffer.readableBytes
        context?.write(NIOAny(buffer), promise: nil)
    }

    /// What the system took since the last look counts: who is given something after a long silence
    /// has had no time yet to take it.
    private func look() {
        if isBehind ? measuredTurn != loop.turn : loop.nowMs >= dueMs ?? .max { measure() }
        if !isBehind { progressMs = loop.nowMs }
    }

    /// Asks the channel for its backlog.
    private func measure() {
        let unsent = (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        let taken = handedBytes &- unsent
        // TLS adds bytes to what waits, so this can seem to fall.
        if taken > takenBytes { (takenBytes, progressMs) = (taken, loop.nowMs) }
        (isBehind, measuredTurn) = (takenBytes < flushedBytes, loop.turn)
        if unsent == 0 { bufferBytes = gathered?.capacity ?? 0 }
        dueMs = isBehind ? loop.nowMs + Self.trustMs : nil
    }
}
