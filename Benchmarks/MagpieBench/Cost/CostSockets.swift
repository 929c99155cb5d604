import NIOCore
import Platform
import Synchronization

/// A socket for each person, for a thread that sends and then waits for all that must follow.
// `links` is confined to `loop`.
final class CostSockets: @unchecked Sendable {
    private struct Awaited {
        /// Sign-ins, answers and deliveries that have not come yet.
        var count = 0
        var failure: String?
        var end = Latch(1)
    }

    private let loop: any EventLoop
    private let awaited = Mutex(Awaited())
    private var links: [CostLink] = []

    /// Begins to connect and sign in. The people are dealt to the ports.
    init(
        _ encoding: CostEncoding, _ users: [MagpieLink.User], ports: Range<Int>,
        on loop: any EventLoop
    ) {
        self.loop = loop
        expect(users.count)
        loop.execute { [self] in
            links = users.enumerated().map { person, user in
                let port = ports.lowerBound + person % ports.count
                let link = CostLink(
                    encoding.wire, user: user, port: port, seed: UInt64(person), report: take)
                link.connect(port: port, on: loop)
                return link
            }
        }
    }

    /// Returns when the kernel has the frames. The messages are numbered from `first`.
    func send(
        _ turns: [CostLoad.Turn], from first: UInt64, text: @escaping @Sendable (UInt64) -> String
    ) throws {
        // Each is answered, and delivered to the other member.
        expect(2 * turns.count)
        try loop.submit { [self] in
            for (turn, number) in zip(turns, first...) {
                links[turn.person].send(number, text(number), to: turn.group)
            }
        }.wait()
        // The links have queued their flushes before this task.
        try loop.submit {}.wait()
    }

    /// Waits for all that must follow, and returns false if that takes longer than `timeout`.
    func wait(_ timeout: Duration) throws(EngineError) -> Bool {
        let isOver = awaited.withLock { $0.end }.wait(timeout)
        if let failure = awaited.withLock({ $0.failure }) { throw EngineError(failure) }
        return isOver
    }

    func close() {
        try? loop.submit { [self] in
            for link in links { link.close() }
            links = []
        }.wait()
    }

    private func expect(_ count: Int) {
        awaited.withLock { ($0.count, $0.end) = ($0.count + count, Latch(1)) }
    }

    private func take(_ event: LinkEvent) {
        awaited.withLock { awaited in
            switch event {
            case .opened, .acknowledged, .delivered: awaited.count -= 1
            case .refused(_, let reason), .closed(let reason): awaited.failure = reason
            }
            if awaited.count < 0 { awaited.failure = "more came than was sent" }
            if awaited.count == 0 || awaited.failure != nil { awaited.end.countDown() }
        }
    }
}
