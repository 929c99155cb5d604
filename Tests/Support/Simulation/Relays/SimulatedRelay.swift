import ChatNode
import Platform
import RelayLink
import Session

/// A relay: real sessions and both real ends of a link, with a simulated connection between them.
// Confined to the thread that steps the scheduler.
final class SimulatedRelay: @unchecked Sendable {
    // Confined to the thread that steps the scheduler.
    private final class Link: @unchecked Sendable {
        let member: SimulatedMember
        let process: SocketHost
        let checker: LinkChecker
        let loop: RemoteLoop
        var arrivals = (up: UInt64(0), down: UInt64(0))

        init(
            _ member: SimulatedMember, _ process: SocketHost, _ checker: LinkChecker,
            wake: @escaping @Sendable () -> Void
        ) {
            self.member = member
            self.process = process
            self.checker = checker
            loop = RemoteLoop(node: checker, wallMs: member.clock.wallMilliseconds, wake: wake)
        }
    }

    private unowned let world: SimulatedWorld
    private var node = RemoteNode()
    private var link: Link?
    private var stalledUntilMs: UInt64 = 0
    private(set) var host: SocketHost?

    init(world: SimulatedWorld) { self.world = world }

    /// The member that has welcomed it.
    var upstream: SimulatedMember? { node.isLinked ? link?.member : nil }

    func start() {
        boot()
        tick()
    }

    /// It crashes, its link stalls, or its link breaks.
    func strike(forMs: UInt64) -> Bool {
        switch world.draw(3) {
        case 0:
            world.marks.reach(.relayCrashed)
            host?.close()
            unlink()
            boot()
        case 1: stall(forMs: min(forMs, 30_000))
        default: unlink()
        }
        return true
    }

    /// The connection takes nothing from the node, so frames wait in the node's queue.
    func stall(forMs: UInt64) {
        world.marks.reach(.relayStalled)
        stalledUntilMs = world.nowMs + forMs
        world.later(ms: forMs + 1) { [self] in sendDown() }
    }

    func unlink() {
        guard let link = link.take() else { return }
        node.close()
        link.process.lane.submit { link.loop.close() }
    }

    private func boot() {
        node = RemoteNode()
        host = SocketHost(
            node: node, machine: world.scheduler.group(), clock: MachineClock(base: world.clock))
    }

    private func tick() {
        world.later(ms: 1_000) { [self] in tick() }
        guard let link else { return connect() }
        guard link.member.host === link.process, link.member.isServing else { return unlink() }
        link.process.lane.submit { link.loop.expire() }
    }

    private func connect() {
        guard let member = world.pick(world.serving), let process = member.host,
            let port = member.node?.ports.sockets
        else { return }
        world.trace.note("a relay links to node \(member.number)")
        link = Link(member, process, LinkChecker(port, world.verdict, world.marks)) {
            [weak self, lane = process.lane] in
            lane.submit { [weak self] in self?.sendDown() }
        }
        node.open { [weak self, lane = world.lane] in lane.submit { [weak self] in self?.sendUp() }
        }
        sendDown()
    }

    private func sendDown() {
        while let link, world.nowMs >= stalledUntilMs, let frame = link.loop.nextFrame() {
            link.checker.crosses(frame)
            link.arrivals.down = world.arrival(after: link.arrivals.down)
            world.at(nanoseconds: link.arrivals.down) { [self] in hand(frame, to: node, over: link)
            }
        }
    }

    private func sendUp() {
        while let link, let frame = node.nextFrame() {
            link.arrivals.up = world.arrival(after: link.arrivals.up)
            world.at(nanoseconds: link.arrivals.up) { [self] in
                link.process.lane.submit { self.hand(frame, to: link.loop, over: link) }
            }
        }
    }

    private func hand(_ frame: [UInt8], to end: any LinkEnd, over link: Link) {
        guard self.link === link else { return }
        do { try end.receive(frame) } catch {
            world.verdict.fail(.relays, "a sound link ends: \(error)")
        }
    }
}
