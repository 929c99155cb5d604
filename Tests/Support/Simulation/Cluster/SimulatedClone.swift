import ChatNode
import NodeCore
import Platform
import Replication
import ShardStore

/// A second process of a node, on a copy of its disk.
///
/// The peers refuse it while the original is connected. That rule belongs to the real transport and
/// is tested there; here the clone simply has no channels until ``takeOver()``.
// Confined to the thread that steps the scheduler.
final class SimulatedClone: PeerTransport, @unchecked Sendable {
    let disk: SimulatedFileSystem
    private(set) var node: ChatNode?
    private(set) var hasBeenReady = false
    private(set) var hasStopped = false
    private let member: SimulatedMember
    private let machine: SimulatedMachine
    private var transport: (any PeerTransport)?
    private var hello: (@Sendable () -> PeerHello)?
    private var take: (@Sendable (PeerEvent) -> Void)?
    private var peers: [(node: NodeNumber, address: String)] = []

    init(of member: SimulatedMember) {
        let world = member.world
        (self.member, disk, machine) = (member, member.disk.copy(), world.scheduler.group())
        machine.waitsForDisk(lanes: SimulatedMember.slowLanes, member.diskDelay)
        let seams = NodeSeams(
            fileSystem: disk, clock: member.clock,
            random: SimulatedRandom(seed: world.generator.next()), scheduler: machine,
            peers: PeerPort(self))
        let hooks = NodeHooks(
            ready: { [self] in hasBeenReady = true }, failed: { [self] _ in hasStopped = true },
            incident: { world.trace.note("the clone says: \($0)") })
        let configuration = world.configuration(of: member)
        machine.lane("starter").submit { [self] in
            do {
                node = try ChatNode(configuration, seams: seams, hooks: hooks)
            } catch {
                world.verdict.fail(.start, "the clone of node \(member.number): \(error)")
            }
        }
    }

    /// The original has ended, so the peers take the clone for it.
    func takeOver() {
        guard let hello, let take else { return }
        transport = member.world.network.transport(for: member.number, on: machine)
        transport?.setPeers(peers)
        try? transport?.start(hello: hello, take: take)
    }

    func kill() {
        disk.kill()
        stop()
        machine.kill()
        node = nil
        disk.restart()
    }

    // MARK: PeerTransport

    func send(_ frame: [UInt8], to node: NodeNumber) -> Bool {
        transport?.send(frame, to: node) ?? false
    }

    func start(
        hello: @escaping @Sendable () -> PeerHello, take: @escaping @Sendable (PeerEvent) -> Void
    ) {
        (self.hello, self.take) = (hello, take)
    }

    func setPeers(_ peers: [(node: NodeNumber, address: String)]) {
        self.peers = peers
        transport?.setPeers(peers)
    }

    func stop() {
        transport?.stop()
        (transport, hello, take) = (nil, nil, nil)
    }
}
