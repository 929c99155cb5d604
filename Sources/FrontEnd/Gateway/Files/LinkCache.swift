import ChatModel
import NIOCore
import Session
import Synchronization

/// The links that were used lately, by their URL, and the bytes of short files that are in demand.
///
/// The cache grants nothing, and nobody tells it of erasures: each download asks the node whether
/// its link is still current. Timers only see to it that what was erased leaves the memory.
final class LinkCache: Sendable {
    /// What the cache may hold, and for how long.
    struct Limits: Sendable {
        /// A link takes about 2 KB.
        var linksMax: Int = 8_192
        /// A client can add to the query of a link. The server's own are shorter than this.
        var targetBytesMax: Int = 256
        var bodyBytesMax: Int = 8 << 20
        /// The bytes of a file are kept if they are read twice within this time, and at most for
        /// this time.
        var bodyLifeMs: Milliseconds = 1_000
        /// So often the links are dropped that are no longer current.
        var sweepInterval: TimeAmount = .minutes(1)
    }

    private struct State {
        var links: [String: KnownLink] = [:]
        /// The keys of `links`, from which one can be drawn.
        var targets: [String] = []
        var withBodies: [KnownLink] = []
        var bodyBytes: Int = 0
    }

    private let limits: Limits
    private let state: Mutex<State> = Mutex(State())

    init(_ limits: Limits) { self.limits = limits }

    /// How many links and bytes of files are kept.
    var usage: (links: Int, bodyBytes: Int) { state.withLock { ($0.links.count, $0.bodyBytes) } }

    subscript(target: String) -> KnownLink? { state.withLock { $0.links[target] } }

    /// Remembers a link. A full cache drops one at random: dropping the oldest would leave nothing
    /// for clients that go round a few more files than fit.
    func keep(_ link: KnownLink, at target: String, timedBy loop: any EventLoop) {
        guard target.utf8.count <= limits.targetBytesMax else { return }
        let isFirst = state.withLock { state in
            guard state.links.updateValue(link, forKey: target) == nil else { return false }
            guard state.targets.count == limits.linksMax else {
                state.targets.append(target)
                return state.targets.count == 1
            }
            let place = Int(UInt(bitPattern: target.hashValue) % UInt(limits.linksMax))
            state.links[exchange(&state.targets[place], with: target)] = nil
            return false
        }
        if isFirst { sweepLater(on: loop) }
    }

    private func sweepLater(on loop: any EventLoop) {
        loop.scheduleTask(in: limits.sweepInterval) { [self] in
            // The node is asked, and the links are freed, outside the lock.
            let stale = state.withLock { $0.links }.filter { !$0.value.port.isCurrent }
            let isEmpty = state.withLock { state in
                for (target, link) in stale where state.links[target] === link {
                    state.links[target] = nil
                }
                if !stale.isEmpty { state.targets = Array(state.links.keys) }
                return state.links.isEmpty
            }
            if !isEmpty { sweepLater(on: loop) }
        }
    }

    /// The first piece of a current link's file, if that can be had without waiting.
    func firstPiece(
        of link: KnownLink, nowMs: Milliseconds, timedBy loop: any EventLoop
    ) -> FileAnswer.Piece? {
        let last = link.body.withLock { body in
            defer { if body.bytes == nil { body.readAtMs = nowMs } }
            return body
        }
        if let bytes = last.bytes { return FileAnswer.Piece(bytes: bytes, rest: nil) }
        let piece = FileAnswer.Rest(port: link.port, range: 0..<link.size).readIfCached()
        if let piece, piece.rest == nil, nowMs &- last.readAtMs < limits.bodyLifeMs {
            keep(piece.bytes, of: link, timedBy: loop)
        }
        return piece
    }

    private func keep(_ bytes: ByteBuffer, of link: KnownLink, timedBy loop: any EventLoop) {
        // A short file counts as a kilobyte, which bounds their number.
        let cost = max(bytes.capacity, 1 << 10)
        let isFirst = state.withLock { state in
            guard state.bodyBytes + cost <= limits.bodyBytesMax else { return false }
            link.body.withLock { $0.bytes = bytes }
            state.bodyBytes += cost
            state.withBodies.append(link)
            return state.withBodies.count == 1
        }
        guard isFirst else { return }
        loop.scheduleTask(in: .milliseconds(Int64(limits.bodyLifeMs))) { [self] in
            state.withLock { state in
                for link in state.withBodies { link.body.withLock { $0.bytes = nil } }
                (state.withBodies, state.bodyBytes) = ([], 0)
            }
        }
    }
}
